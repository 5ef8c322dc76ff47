import ClusterModel
import DockerObjects
import Testing

@testable import DockerAPI

@Suite struct LogRequestTests {
  @Test func `A log line is framed with its stream, length and time`() throws {
    let request = try LogRequest(["stderr": "true", "timestamps": "1"])
    var line = LogLine(at: Timestamp(seconds: 1, nanoseconds: 5000), stream: .stderr, bytes: [0xff])
    #expect(request.frame(line) == [2, 0, 0, 0, 0, 0, 0, 33] + "1970-01-01T00:00:01.000005000Z ".utf8 + [0xff, 10])
    line.stream = .stdout
    #expect(request.frame(line).isEmpty)
  }

  @Test func `The log request parameters that Vector and Dozzle send are parsed`() throws {
    let vector = try LogRequest(["stdout": "true", "follow": "true", "since": "12", "until": "0", "tail": ""])
    #expect(vector.query == LogQuery(follow: true, since: Timestamp(seconds: 12)) && vector.until == nil)
    let dozzle = try LogRequest(["stdout": "1", "since": "-62135596801.950000000", "until": "3.5", "tail": "100"])
    #expect(dozzle.query == LogQuery(tail: 100) && dozzle.until == Timestamp(seconds: 3, nanoseconds: 500_000_000))
  }

  @Test(arguments: [[:], ["stdout": "1", "since": "yesterday"], ["stdout": "1", "until": "1e99"]])
  func `A log request without a stream or with a bad time is refused`(query: [String: String]) {
    #expect(throws: Filters.Invalid.self) { try LogRequest(query) }
  }
}
