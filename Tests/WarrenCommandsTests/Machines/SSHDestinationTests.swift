import ClusterModel
import Testing

@testable import ClientCommands

@Suite struct SSHDestinationTests {
  @Test(arguments: ["ssh://host", "ssh://me@host:2222", "ssh://me@corp@[2001:db8::1]", "ssh://me@host/run/w.sock"])
  func aURLIsKept(_ url: String) throws { #expect(try SSHDestination(url).url == url) }

  @Test(arguments: ["", "-oProxyCommand=x", "me@-x", "me:hunter2@host", "host:0", "host:70000", "a b", "host/$(x)"])
  func nothingElseReachesSSH(_ text: String) {
    let error = #expect(throws: WarrenError.self) { try SSHDestination(text) }
    #expect(error?.message.contains("hunter2") == false)
  }

  @Test func aCommandIsQuotedForTheRemoteShell() throws {
    let arguments = try SSHDestination("me@[::1]:22").arguments(running: ["echo", "it's $HOME"])
    #expect(arguments.suffix(3) == ["--", "::1", #"'echo' 'it'\''s $HOME'"#])
  }
}
