import LogFiles
import Testing

@testable import Containerd

@Suite struct LogDriverTests {
  @Test func theLogDriverURIPacksItsSettingsIntoOnePercentEncodedQueryParameter() {
    let uri = LogDriver.uri(
      program: "/opt/my warren/bin/warren", directory: "/var/lib/warren/logs/a&b", limits: LogLimits())
    #expect(uri == "binary:///opt/my%20warren/bin/warren?warren-log-driver=10000000,2,/var/lib/warren/logs/a%26b")
  }

  @Test func aLogDriversSettingsAreReadFromItsURIAndAnAttachedRunHasNone() {
    let uri = LogDriver.uri(program: "/warren", directory: "/a+b %", limits: LogLimits(), forwarding: ["TAG=ä&?"])
    #expect(LogDriver.settings(in: uri) == "10000000,2,/a+b %\nTAG=ä&?")
    #expect(LogDriver.settings(in: "/run/warren/exec/t-0/stdout") == nil)
  }
}
