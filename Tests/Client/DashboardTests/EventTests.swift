import ClusterModel
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import Dashboard

@Suite struct EventTests {
  private func spec(image: String) -> ServiceSpec {
    ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: image)))
  }

  @Test func `EncodableMessage produces the same JSON values as protobuf's JSON encoding`() throws {
    var service = Warren_V1_Service()
    service.spec = spec(image: "example.com/web:1").wire
    service.spec.labels = ["note": "a \"quote\"\n\u{202E}é"]
    service.spec.task.pin = true
    service.meta.version = .max
    var usage = Warren_V1_Usage()
    usage.cpuPercent = 12.3
    usage.slot = .max
    for message in [service, usage, Warren_V1_Node()] as [any Message] {
      let expected = try Google_Protobuf_Value(jsonString: message.jsonString())
      #expect(try Google_Protobuf_Value(jsonString: EncodableMessage(message).json()) == expected)
    }
  }

  @Test func `The overview has only the task fields that a tile needs`() throws {
    var task = Warren_V1_Task()
    task.id = "t1"
    task.slot = 2
    task.spec = spec(image: "web:1").task.wire
    let expected = #"{"nodes":[],"services":[],"tasks":[{"id":"t1","slot":2,"status":{"health":{}}}]}"#
    #expect(try ObjectsEvent(nodes: [], services: [], tasks: [task]).json() == expected)
  }

  @Test func `Revisions are newest first, each with its changes`() throws {
    var service = Warren_V1_Service()
    service.spec = spec(image: "web:2").wire
    service.revision = 2
    service.rollout.startedAt = Google_Protobuf_Timestamp(seconds: 2)
    service.revisions = [
      .with {
        $0.number = 1
        $0.madeAt = Google_Protobuf_Timestamp(seconds: 1)
        $0.task = spec(image: "web:1").task.wire
      }
    ]
    let second = #"{"changes":["image: web:1 → web:2"],"madeAt":"1970-01-01T00:00:02Z","number":2}"#
    let first = #"{"changes":[],"madeAt":"1970-01-01T00:00:01Z","number":1}"#
    #expect(try ServiceEvent(service, tasks: []).json() == #"{"revisions":[\#(second),\#(first)],"tasks":[]}"#)
  }

  @Test func `A container that is stopped for an update has not crashed`() {
    var task = Warren_V1_Task()
    task.desiredState = .shutdown
    task.retiredAt.seconds = 10
    task.status.state = .shutdown
    task.status.lastExit = .with {
      $0.code = 143
      $0.cause = .exited
      $0.at.seconds = 11
      $0.lastLines = ["bye"]
    }
    #expect(StackEvent(.init(), tasks: [task]).crashes.isEmpty)
    task.crashes.count = 1
    task.status.lastExit.at.seconds = 9
    #expect(StackEvent(.init(), tasks: [task]).crashes.count == 1)
  }

  @Test func `A night of crashes is one mark, and hides no deploy`() {
    let events = (0..<600).map { (minute: Int64) in
      Warren_V1_Event.with {
        $0.at.seconds = 50_000 + 60 * minute
        $0.kind = minute == 5 ? .stack : .task
        $0.action = minute == 5 ? "deployed" : "crashed"
      }
    }
    let marks = ChartMark.merging(events, since: .epoch)
    #expect(marks.map(\.kind) == [.crash, .deploy] && marks.map(\.count) == [599, 1])
  }

  @Test func `A search sees a line without its escape sequences`() {
    let line = "/cart \u{1B}[1;31m500\u{1B}[0m \u{1B}]0;title\u{07}é\u{1B}]8;;x\u{1B}\\!\u{1B}"
    #expect(ShownText.of(Array(line.utf8)) == "/cart 500 é!")
  }

  @Test func `A failure event with a multi-line message is encoded as one line of JSON`() throws {
    let json = try FailureEvent(part: "logs", message: "a \"b\"\nc").json()
    #expect(json == #"{"message":"a \"b\"\nc","part":"logs"}"#)
  }
}
