import GRPCCore
import SwiftProtobuf
import Testing
import WarrenProto

@testable import ClientCommands
@testable import ClientKit
@testable import CommandKit
@testable import WarrenAPI

@Suite struct OutputTests {
  private var service: Warren_V1_Service {
    .with {
      $0.id = "abc"
      $0.spec.name = "web"
      $0.spec.labels = ["on": "true", "a": "x: y"]
      $0.spec.replicated.replicas = 2
      $0.spec.task.container.image = "nginx"
      $0.spec.task.ports = [.with { ($0.hostPort, $0.containerPort, $0.protocol) = (8080, 80, .tcp) }]
      $0.meta.createdAt = .init(seconds: 1_772_355_600, nanos: 250_000_000)
      $0.meta.version = 7
      $0.tally = .with { ($0.running, $0.desired) = (0, 2) }
    }
  }

  private func row() -> ServiceRow { ServiceRow(service: service) }

  @Test func `A table has a header and one row for each object`() throws {
    let text = try Output.render([service], rows: [row()], format: .table)
    let lines = text.split(separator: "\n")
    try #require(lines.count == 2)
    #expect(lines[0].hasPrefix("NAME   REPLICAS   IMAGE   ID    PORTS          AGE"))
    #expect(lines[1].hasPrefix("web    0/2        nginx   abc   8080->80/tcp   "))
  }

  @Test func `A waiting service's row says which services it starts after`() {
    var waiting = service
    waiting.waitingFor = ["db"]
    #expect(
      ServiceRow(service: waiting).cells[1] == "0/2 (starts after db)" && waiting.waitingWords == "starts after db"
        && service.waitingWords.isEmpty)
  }

  @Test func `JSON and YAML lists include a service's task counts even when zero`() throws {
    let json = try Output.render([service], rows: [row()], format: .json)
    #expect(json.contains("\"tally\": {\n      \"running\": 0,\n      \"desired\": 2\n    }"), "\(json)")
    #expect(
      try Output.render([service], rows: [row()], format: .yaml).contains("tally:\n    running: 0\n    desired: 2\n"))
  }

  @Test func `A node with an unusable runtime is shown as degraded, and its tasks show the cause`() {
    var node = Warren_V1_Node.with {
      ($0.id, $0.state, $0.runtimeProblem) = ("edge-1", .ready, "containerd does not answer")
    }
    #expect(
      NodeRow(node: node).cells[2] == "degraded" && NodeRow(node: node).cells.last == "containerd does not answer")
    func words(_ state: Warren_V1_TaskState, _ message: String = "") -> String? {
      let task = Warren_V1_Task.with {
        ($0.id, $0.nodeID, $0.status.state, $0.status.message) = ("t", "edge-1", state, message)
      }
      return TaskRow.rows([task], nodes: [node]).first?.cells.last
    }
    #expect(words(.assigned) == "containerd does not answer" && words(.stopping) == "containerd does not answer")
    #expect(words(.running) == "" && words(.failed) == "" && words(.waiting, "exited with 1") == "exited with 1")
    node.runtimeProblem = ""
    #expect(NodeRow(node: node).cells[2] == "ready" && words(.assigned) == "")
    (node.state, node.message) = (.down, "not heard from")
    #expect(NodeRow(node: node).cells[2] == "down" && NodeRow(node: node).cells.last == "not heard from")
    #expect(words(.running) == "node edge-1 is down" && words(.failed) == "")
  }

  @Test func `Following logs resumes after an interruption without repeating lines`() {
    func entry(_ task: String, _ nanos: Int32) -> Warren_V1_LogEntry {
      .with { ($0.taskID, $0.at) = (task, .init(seconds: 7, nanos: nanos)) }
    }
    let position = LogPosition()
    let request = Warren_V1_ServiceLogsRequest.with { ($0.service, $0.follow) = ("web", true) }
    #expect(position.resumed(request) == request)
    #expect(
      position.advance(to: entry("a", 5)) && position.advance(to: entry("b", 2)) && position.advance(to: entry("a", 6)))
    #expect(position.advance(to: entry("a", 6)), "what is written at once has one time")
    let resumed = position.resumed(request)
    #expect(resumed.taskSince == ["a": .init(seconds: 7, nanos: 6), "b": .init(seconds: 7, nanos: 2)])
    #expect(!resumed.hasSince && resumed.follow, "a task that has printed nothing is read from its start")
    #expect(!position.advance(to: entry("b", 2)), "it was printed")
    #expect(!position.advance(to: entry("a", 6)) && !position.advance(to: entry("a", 6)), "both were printed")
    #expect(position.advance(to: entry("a", 6)) && position.advance(to: entry("a", 4)), "its clock was set back")
    #expect(position.advance(to: entry("b", 3)) && position.advance(to: entry("c", 1)))
    let news = ["n1 is away", "n1 is away", "n2 is away"].map { position.isNews($0) }
    #expect(news == [true, false, true])
    var tail = request
    tail.tail = 3
    #expect(!position.resumed(tail).hasTail && position.resumed(tail).since == .init(seconds: 7, nanos: 5))
  }

  @Test func `JSON output sorts the keys of a protobuf Struct`() throws {
    let fields = Dictionary(
      uniqueKeysWithValues: "hgfedcba".map { (String($0), Google_Protobuf_Value(stringValue: "\"\($0)")) })
    let text = try Output.json(Google_Protobuf_Struct(fields: fields))
    #expect(text.hasPrefix(#"{"a":"\"a","b":"\"b","c":"#) && text.hasSuffix(#""h":"\"h"}"#), "\(text)")
  }

  @Test func `JSON output prints an integer without a decimal point and does not round other numbers`() throws {
    let json = #"{"limits":{"cpus":0.5,"huge":1e+30},"ports":[80,443],"running":2}"#
    #expect(try Output.json(try Google_Protobuf_Struct(jsonString: json)) == json)
  }

  @Test func `An empty list prints a notice in table format, and an empty array in JSON or YAML`() throws {
    let none: [ServiceRow] = []
    let payload: [Warren_V1_Service] = []
    #expect(try Output.render(payload, rows: none, format: .table) == "No services found\n")
    #expect(try Output.render(payload, rows: none, format: .table, quiet: true) == "")
    #expect(try Output.render(payload, rows: none, format: .json) == "[]\n")
    #expect(try Output.render(payload, rows: none, format: .yaml) == "[]\n")
    #expect(NodeRow.emptyText == "No nodes found")
  }

  @Test func `A quiet list prints only IDs`() throws {
    #expect(try Output.render([service], rows: [row()], format: .table, quiet: true) == "abc\n")
  }

  @Test func `JSON output uses protobuf's JSON mapping`() throws {
    #expect(
      try Output.render([service], rows: [row()], format: .json) == """
        [
          {
            "id": "abc",
            "meta": {
              "version": "7",
              "createdAt": "2026-03-01T09:00:00.250Z"
            },
            "spec": {
              "name": "web",
              "labels": {
                "a": "x: y",
                "on": "true"
              },
              "replicated": {
                "replicas": 2
              },
              "task": {
                "container": {
                  "image": "nginx"
                },
                "ports": [
                  {
                    "hostPort": 8080,
                    "containerPort": 80,
                    "protocol": "PROTOCOL_TCP"
                  }
                ]
              }
            },
            "tally": {
              "running": 0,
              "desired": 2
            }
          }
        ]

        """)
  }

  @Test func `YAML output quotes strings that would read as other types`() throws {
    #expect(
      try Output.render(service, text: "", format: .yaml) == """
        id: abc
        meta:
          version: "7"
          createdAt: "2026-03-01T09:00:00.250Z"
        spec:
          name: web
          labels:
            a: 'x: y'
            "on": "true"
          replicated:
            replicas: 2
          task:
            container:
              image: nginx
            ports:
            - hostPort: 8080
              containerPort: 80
              protocol: PROTOCOL_TCP
        tally:
          running: 0
          desired: 2

        """)
  }

  @Test func `Pretty-printing JSON does not change the contents of strings`() {
    #expect(
      PrettyJSON.format(#"{"a":"{,:\"}","b":[],"c":{}}"#) == "{\n  \"a\": \"{,:\\\"}\",\n  \"b\": [],\n  \"c\": {}\n}")
    // A combining accent forms one `Character` with the quote before it, which must not hide that quote.
    #expect(
      PrettyJSON.format("{\"a\":\"\u{301}b, c\",\"d\":\"e\\\"\u{301} f\"}")
        == "{\n  \"a\": \"\u{301}b, c\",\n  \"d\": \"e\\\"\u{301} f\"\n}")
  }

  @Test func `A table never truncates, aligns wide characters and replaces control characters`() throws {
    let text = TextTable.render(
      header: ["NAME", "X"], rows: [["日本", "1"], [String(repeating: "n", count: 80), "a\nb\u{1B}[31m"]])
    let lines = text.split(separator: "\n")
    try #require(lines.count == 3)
    #expect(lines[1] == "日本" + String(repeating: " ", count: 79) + "1")
    #expect(lines[2] == String(repeating: "n", count: 80) + "   a b [31m")
  }

  @Test func `A narrow terminal moves the note below its row, and then drops columns`() {
    func table(room: Int?) -> String {
      TextTable.render(
        header: ["NAME", "AGE", "NOTE"], rows: [["database", "1d", "is down"], ["web", "2d", ""]], room: room,
        narrowing: TextTable.Narrowing(note: "NOTE", drops: ["AGE"]))
    }
    #expect(table(room: nil) == "NAME       AGE   NOTE\ndatabase   1d    is down\nweb        2d\n")
    #expect(table(room: 24) == table(room: nil))
    #expect(table(room: 23) == "NAME       AGE\ndatabase   1d\n  is down\nweb        2d\n")
    #expect(table(room: 4) == "NAME\ndatabase\n  is down\nweb\n")
  }

  @Test func `Cluster info uses the same wording as the original Go implementation`() {
    let info = Warren_V1_GetClusterInfoResponse.with {
      $0.leaderID = "manager-1"
      $0.leaderAddress = "host:7946"
      $0.servers = [.with { ($0.id, $0.address, $0.suffrage, $0.healthy) = ("manager-1", "host:7946", .voter, true) }]
    }
    #expect(
      ClusterInfo.text(info) == """
        Cluster Information:
          Leader ID: manager-1
          Leader Address: host:7946
          Servers: 1

        Raft Servers:
          - ID: manager-1
            Address: host:7946
            Suffrage: Voter

        """)
  }

  @Test func `Cluster info shows unreachable managers and notes an even number of voters`() {
    let info = Warren_V1_GetClusterInfoResponse.with {
      $0.servers = [
        .with { ($0.id, $0.suffrage, $0.healthy) = ("m1", .voter, true) },
        .with { ($0.id, $0.suffrage, $0.lastContact) = ("m2", .voter, .init(seconds: 12)) },
        .with { ($0.id, $0.suffrage, $0.lag) = ("m3", .learner, 2000) },
        .with {
          ($0.id, $0.suffrage, $0.healthy, $0.lastContact, $0.lag) = ("m4", .learner, true, .init(nanos: 43_900_000), 2)
        },
      ]
    }
    let text = ClusterInfo.text(info)
    #expect(
      text.contains("    Status: no contact for 12s\n")
        && text.contains("    Status: no contact yet\n    Behind: 2000 entries\n"))
    #expect(text.contains("    Last Contact: 43 ms ago, 2 entries behind\n"))
    #expect(text.contains("Note: 2 voters tolerate no more failures than 1 do"))
  }

  @Test func `Service create uses the same wording as the original Go implementation`() {
    #expect(ServiceCreate.text(service) == "✓ Service created: web\n  ID: abc\n  Image: nginx\n  Replicas: 2\n")
  }

  @Test func `Log output passes a container's bytes through unchanged, even invalid UTF-8`() throws {
    let entry = Warren_V1_LogEntry.with {
      ($0.serviceName, $0.slot, $0.line, $0.stream) = ("web", 2, .init([0xFF, 0x41]), .stdout)
      $0.at = .init(seconds: 1_772_355_600)
    }
    let printer = LogPrinter(format: .table, timestamps: true, prefix: true)
    #expect(try printer.line(entry) == Array("web.2 | 2026-03-01T09:00:00Z ".utf8) + [0xFF, 0x41, 0x0A])
    #expect(try LogPrinter(format: .table, timestamps: false, prefix: false).line(entry) == [0xFF, 0x41, 0x0A])
  }

  @Test func `An event with a multi-line message prints as one line`() {
    let event = Warren_V1_Event.with {
      $0.at = .init(seconds: 1_772_355_600)
      ($0.kind, $0.action, $0.id, $0.name, $0.nodeID, $0.message) = (
        .task, "failed", "t1", "web.1", "edge-1", "exited\nwith 1"
      )
    }
    #expect(EventsCommand.text(event) == "2026-03-01T09:00:00Z task web.1 (t1) failed on edge-1: exited with 1\n")
  }
}
