import Foundation
import Testing

/// The real binary and a real manager, with a script in place of `ssh` that runs the remote command here.
@Suite(.timeLimit(.minutes(10))) struct SSHLoginTests {
  private struct Laptop {
    let manager: ManagerProcess
    var home: String { manager.directory + "/laptop" }

    init() async throws {
      manager = try await ManagerProcess()
      try FileManager.default.createDirectory(atPath: home, withIntermediateDirectories: true)
      let binary = try WarrenProcess.binary.path
      try FileManager.default.createSymbolicLink(atPath: home + "/warren", withDestinationPath: binary)
      let script = """
        #!/bin/sh
        shift $(($# - 2))
        echo "$1" >>"$HOME/logins"
        # The sleep stands for a login script that hangs.
        [ "$1" != hangs ] || exec sleep 600
        [ "$1" != refuses ] || exit 255
        exec sh -c "$2"

        """
      try script.write(toFile: home + "/ssh", atomically: true, encoding: .utf8)
      try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: home + "/ssh")
    }

    func run(_ arguments: String..., through hosts: String...) async throws -> WarrenProcess.Result {
      let managers = hosts.map { "ssh://\($0)\(manager.socket)" }.joined(separator: ",")
      let environment = ["HOME": home, "PATH": "\(home):/usr/bin:/bin", "WARREN_MANAGER": managers]
      return try await WarrenProcess.run(arguments, environment: environment)
    }

    /// The host of each login so far.
    var logins: [Substring] {
      get throws { try String(contentsOfFile: home + "/logins", encoding: .utf8).split(separator: "\n") }
    }
  }

  @Test func theLogsOfSeveralServicesNeedOnlyOneSSHLogin() async throws {
    let laptop = try await Laptop()
    let file = laptop.home + "/compose.yaml"
    let services = (1...3).map { "  s\($0): {image: busybox, deploy: {replicas: 0}}\n" }
    try ("services:\n" + services.joined()).write(toFile: file, atomically: true, encoding: .utf8)
    let deployed = try await laptop.manager.run("stack", "deploy", "-c", file, "--detach", "--ignore-docker", "shop")
    try #require(deployed.code == 0, "\(deployed.errors)")
    let logs = try await laptop.run("stack", "logs", "shop", through: "m1")
    #expect(logs.code == 0, "\(logs.errors)")
    #expect(try laptop.logins == ["m1"])
  }

  @Test func anSSHLoginThatHangsTimesOut() async throws {
    let laptop = try await Laptop()
    let alone = try await laptop.run("node", "list", "--timeout", "1s", through: "hangs")
    #expect(alone.code == 6 && alone.errors.contains("the login timed out"), "\(alone.errors)")
    let both = try await laptop.run("node", "list", "--timeout", "2s", through: "hangs", "refuses")
    #expect(both.code == 5 && both.errors.contains("ssh://refuses"), "\(both.errors)")
  }

  @Test func theNextManagerIsTriedAfterAnSSHLoginThatHangs() async throws {
    let laptop = try await Laptop()
    let listed = try await laptop.run("node", "list", "-q", "--timeout", "10s", through: "hangs", "m2")
    #expect(listed.output == "n1\n", "\(listed.errors)")
    #expect(try laptop.logins == ["hangs", "m2"])
  }
}
