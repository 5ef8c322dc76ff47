import ClusterModel
import Testing

@testable import Containerd

@Suite struct ExecRefusalTests {
  @Test(arguments: [
    (
      #"OCI runtime exec failed: exec failed: unable to start container process: exec: "nosuch": executable file not found in $PATH: unknown"#,
      127
    ),
    (
      #"OCI runtime exec failed: exec failed: unable to start container process: exec: "/x": stat /x: no such file or directory: unknown"#,
      127
    ),
    ("OCI runtime exec failed: executable file `nosuch` not found in $PATH: No such file or directory: unknown", 127),
    (
      #"OCI runtime exec failed: exec failed: unable to start container process: exec: "/etc/passwd": permission denied: unknown"#,
      126
    ),
    ("OCI runtime exec failed: open executable: Permission denied: unknown", 126),
    (
      #"OCI runtime exec failed: exec failed: unable to start container process: exec: "/tmp": is a directory: unknown"#,
      126
    ),
    (
      #"OCI runtime exec failed: exec failed: unable to start container process: chdir to cwd ("/no") set in config.json failed: no such file or directory: unknown"#,
      126
    ),
  ])
  func aCommandThatCannotRunExitsWith126Or127AsInAShell(words: String, code: Int) async throws {
    let refusal = try #require(ExecRefusal(words))
    #expect(refusal.exitCode == Int32(code))
    #expect(refusal.words == words.dropLast(": unknown".count))
    var outputs: [ExecOutput] = []
    for try await output in refusal.output { outputs.append(output) }
    #expect(outputs == [.stderr(Array("\(refusal.words)\n".utf8)), .exit(Int32(code))])
  }

  @Test(arguments: [
    "process does not exist", "container not running: no such file or directory",
    "OCI runtime exec failed: exec failed: cannot exec in a stopped container: unknown",
  ])
  func anUnrelatedErrorIsNotParsedAsAFailureToStartTheCommand(words: String) { #expect(ExecRefusal(words) == nil) }

  @Test func aFailureToCreateAContainerBeginsWithItsCause() {
    let cause = #"exec: "app": executable file not found in $PATH"#
    let layers = "failed to create shim task: OCI runtime create failed: runc create failed: "
    #expect(WarrenError.runtimeRefusal(in: "\(layers)unable to start container process: \(cause): unknown") == cause)
    #expect(WarrenError.runtimeRefusal(in: "no such container") == nil)
  }

  @Test func aCommandLineThatWasGivenAsAProgramIsNotQuoted() {
    let start = "OCI runtime create failed: unable to start container process: "
    let said = WarrenError.withoutArguments(
      start + #"exec: "/bin/app --password s3cret": stat /bin/app --password s3cret: no such file or directory"#)
    #expect(said.contains(#"exec: "/bin/app ...": no such file"#) && !said.contains("s3cret"))
    let refusal = ExecRefusal(#"OCI runtime exec failed: exec: "KEY=s3cret": executable file not found in $PATH"#)
    #expect(refusal?.exitCode == 127 && refusal?.words.contains("s3cret") == false)
    let plain = start + #"exec: "app": executable file not found in $PATH"#
    #expect(WarrenError.withoutArguments(plain) == plain)
  }
}
