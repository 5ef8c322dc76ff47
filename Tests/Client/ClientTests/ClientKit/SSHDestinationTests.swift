import ClusterModel
import Testing

@testable import ClientKit

@Suite struct SSHDestinationTests {
  @Test(arguments: ["ssh://host", "ssh://me@host:2222", "ssh://me@corp@[2001:db8::1]", "ssh://me@host/run/w.sock"])
  func anSSHURLSurvivesARoundTrip(_ url: String) throws { #expect(try SSHDestination(url).url == url) }

  @Test(arguments: ["", "-oProxyCommand=x", "me@-x", "me:hunter2@host", "host:0", "host:70000", "a b", "host/$(x)"])
  func aMalformedSSHDestinationIsRefusedWithoutShowingAPassword(_ text: String) {
    let error = #expect(throws: WarrenError.self) { try SSHDestination(text) }
    #expect(error?.message.contains("hunter2") == false)
  }

  @Test func aRemoteCommandSurvivesShellQuoting() async throws {
    let text = "it's $HOME\n\\' !1"
    let arguments = try SSHDestination("me@[::1]:22").arguments(running: ["printf", "%s", text])
    #expect(arguments.dropLast().suffix(2) == ["--", "::1"])
    let command = try #require(arguments.last)
    #expect(command.count { $0 == "'" } == 2 && !command.contains { "\\!\n".contains($0) })
    #expect(try await LocalProgram.output("sh", ["-c", command], to: "run it") == Array(text.utf8))
  }
}
