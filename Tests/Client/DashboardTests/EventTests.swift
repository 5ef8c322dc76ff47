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

  @Test func `A failure event with a multi-line message is encoded as one line of JSON`() throws {
    let json = try FailureEvent(part: "logs", message: "a \"b\"\nc").json()
    #expect(json == #"{"message":"a \"b\"\nc","part":"logs"}"#)
  }
}
