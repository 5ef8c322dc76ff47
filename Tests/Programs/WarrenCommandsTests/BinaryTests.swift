import ClusterModel
import ClusterSecurity
import Foundation
import TestKit
import Testing
import WorkerTestKit

@testable import CommandKit
@testable import NodeDaemon
@testable import WarrenAPI

/// Runs the built binary against a real daemon that runs no containers.
@Suite struct BinaryTests {
  @Test func `A new cluster serves commands and keeps its services after a kill`() async throws {
    let manager = try await ManagerProcess()
    #expect(manager.greeting.hasPrefix("✓ Cluster initialized successfully\n"))

    #expect(try await manager.run("service", "list").output == "No services found\n")
    let nodes = try await manager.run("node", "list").output.split(separator: "\n")
    #expect(
      nodes.count == 2 && nodes[0].hasPrefix("ID   ROLE      STATUS   CPU")
        && nodes[1].hasPrefix("n1   manager   ready"))
    let info = try await manager.run("cluster", "info").output
    #expect(
      info.hasPrefix("Cluster Information:\n  Leader ID: n1\n  Leader Address: ")
        && info.contains("\n\nRaft Servers:\n  - ID: n1\n    Address: "))
    #expect(info.hasSuffix("    Suffrage: Voter\n"))

    let created = try await manager.run("service", "create", "web", "--image", "nginx", "--replicas", "2", "--detach")
    #expect(created.code == 0 && created.errors.isEmpty)
    #expect(
      created.output.hasPrefix("✓ Service created: web\n  ID: ")
        && created.output.hasSuffix("\n  Image: nginx\n  Replicas: 2\n"))
    let row = try await manager.run("service", "list").output.split(separator: "\n")[1].split(separator: " ")
    #expect(row.prefix(3) == ["web", "0/2", "nginx"])
    let plan = try await manager.run("service", "update", "web", "--image", "nginx:2", "--plan", "-o", "json").output
    #expect(
      plan.hasPrefix("{\n  \"id\": ") && plan.contains("\"image\": \"nginx:2\"")
        && plan.contains("\"revision\": \"2\""), "\(plan)")
    #expect(
      try await manager.run("service", "scale", "web", "--replicas", "0").output
        == "✓ Service scaled: web\n  Replicas: 2 → 0\n")

    #expect(manager.stop(SIGKILL).code == SIGKILL)
    try await manager.restart(["start"])
    #expect(manager.greeting.hasPrefix("✓ Node resumed: n1\n"))
    let services = try await manager.run("service", "list", "-o", "json").output
    let decoded = try #require(JSONSerialization.jsonObject(with: Data(services.utf8)) as? [[String: Any]])
    #expect((decoded.first?["spec"] as? [String: Any])?["name"] as? String == "web")
    #expect(try await manager.run("service", "delete", "WEB").output == "✓ Service deleted: web\n")
    #expect(try await manager.run("service", "list", "-q").output == "")
    let (code, log) = manager.stop()
    #expect(code == 0, "\(log)")
  }

  @Test func `A failed command prints one error line and exits with its code`() async throws {
    let manager = try await ManagerProcess()
    func refused(_ code: Int32, _ words: String, _ result: WarrenProcess.Result) {
      #expect(result.code == code, "\(result)")
      #expect(
        result.errors.hasPrefix("error: ") && result.errors.contains(words)
          && result.errors.split(separator: "\n").count == 1, "\(result)")
      #expect(result.output.isEmpty, "\(result)")
    }
    refused(3, "nope", try await manager.run("service", "inspect", "nope"))
    refused(3, "nope", try await manager.run("task", "inspect", "nope"))
    refused(3, "nope", try await manager.run("node", "inspect", "nope"))
    refused(2, "name", try await manager.run("service", "create", "a_b!", "--image", "web", "--detach"))
    refused(
      2, "node.color",
      try await manager.run("service", "create", "a", "--image", "web", "--constraint", "node.color==red", "--detach"))
    refused(5, "/nowhere.sock", try await manager.run("service", "list", "--socket", "/run/nowhere.sock"))
    #expect(try await manager.run("service", "create", "a", "--image", "web", "--detach", "-q").code == 0)
    refused(4, "a", try await manager.run("service", "create", "A", "--image", "web", "--detach"))

    refused(2, "directory", try await manager.run("image", "load", "/etc"))
    refused(3, "/nonexistent", try await manager.run("image", "load", "/nonexistent"))
    refused(3, "nope", try await manager.run("service", "delete", "a", "nope", "--detach"))
    #expect(try await manager.run("service", "inspect", "a").code == 0, "one wrong name, and nothing is deleted")

    let stuck = try await manager.run("service", "scale", "a", "--replicas", "2", "--timeout", "700ms")
    #expect(stuck.code == 6 && stuck.errors.contains("error: a did not converge in"), "\(stuck)")
  }

  @Test func `Running the same service update again fails while the rollout is paused`() async throws {
    let manager = try await ManagerProcess()
    #expect(try await manager.run("service", "create", "web", "--image", "nginx", "--detach").code == 0)
    #expect(try await manager.run("service", "update", "web", "--image", "nginx:2", "--detach").code == 0)
    #expect(try await manager.run("service", "pause", "web").code == 0)
    let again = try await manager.run("service", "update", "web", "--image", "nginx:2")
    #expect(again.code == 1 && again.errors.contains("error: the update of web is paused; paused by hand"), "\(again)")
  }

  @Test func `A command stops waiting when another command scales or deletes its service`() async throws {
    let manager = try await ManagerProcess()
    let environment = ["WARREN_SOCKET": manager.socket]
    #expect(try await manager.run("service", "create", "web", "--image", "nginx", "--replicas", "0").code == 0)
    async let scaled = WarrenProcess.run(
      ["service", "scale", "web", "--replicas", "50", "--timeout", "120s"], environment: environment)
    try await eventually("it is to have 50") { try await manager.run("service", "list").output.contains("0/50") }
    #expect(try await manager.run("service", "scale", "web", "--replicas", "0").code == 0)
    let result = try await scaled
    #expect(result.code == 0, "\(result)")

    async let created = WarrenProcess.run(
      ["service", "create", "db", "--image", "x", "--timeout", "120s"], environment: environment)
    try await eventually("it is there") { try await manager.run("service", "inspect", "db").code == 0 }
    #expect(try await manager.run("service", "delete", "db").code == 0)
    let gone = try await created
    #expect(gone.code == 3 && gone.errors.contains("error: db was deleted meanwhile"), "\(gone)")
  }

  @Test func `Waiting for a node to drain fails if the node is set back to active`() async throws {
    let manager = try await ManagerProcess()
    let reason = try await WarrenClient.connected(to: manager.socket) {
      try await DrainWait(client: $0, node: "n1").activation()
    }
    #expect(reason.code == .failedPrecondition)
  }

  @Test func `A data directory belongs to one node and one process`() async throws {
    let manager = try await ManagerProcess()
    let data = manager.directory + "/data"
    let second = try await WarrenProcess.run(["start", "--data-dir", data])
    #expect(second.code == 1 && second.errors.contains("in use by another warren"))
    #expect(manager.stop().code == 0)
    let busy = try await ManagerProcess()
    let other = try await WarrenProcess.run(["cluster", "init", "--data-dir", data, "--node-id", "n2"])
    #expect(other.code == 1 && other.errors.contains("belongs to node n1, not n2"))
    let empty = try await WarrenProcess.run(["start", "--data-dir", manager.directory + "/empty"])
    #expect(
      empty.code == 3 && empty.errors.contains("warren cluster init")
        && !FileManager.default.fileExists(atPath: manager.directory + "/empty"))
    let ports = [
      "--api-addr", "127.0.0.1:\(unusedPort())", "--bind-addr", "127.0.0.1:\(unusedPort())", "--metrics-addr", "off",
    ]
    let file = try await WarrenProcess.run(
      ["cluster", "init", "--manager-only", "--data-dir", data + "/settings.json"] + ports)
    #expect(file.code == 1 && file.errors.contains("settings.json is not a directory"), "\(file)")
    let bad = try await WarrenProcess.run([
      "cluster", "init", "--data-dir", manager.directory + "/bad", "--cni-subnet", "x",
    ])
    let shared = try await WarrenProcess.run(
      [
        "cluster", "init", "--manager-only", "--data-dir", manager.directory + "/bad", "--socket", busy.socket,
        "--metrics-addr", "off",
      ])
    #expect(
      shared.code == 1 && shared.errors.contains("another warren daemon") && shared.errors.contains("--socket"),
      "\(shared)")
    #expect(
      !FileManager.default.fileExists(atPath: manager.directory + "/bad"),
      "nothing is made before it is known that it can run")
    #expect(bad.code == 2 && !FileManager.default.fileExists(atPath: manager.directory + "/bad"))
    try await manager.restart(["cluster", "init"])
    #expect(
      manager.greeting.hasPrefix("✓ Cluster initialized successfully\n") && manager.greeting.contains("Node ID: n1"))
  }

  @Test func `A join that reaches no manager leaves no files behind`() async throws {
    let directory = try temporaryDirectory()
    let refused = try await WarrenProcess.run(
      [
        "manager", "join", "--leader", "127.0.0.1:\(unusedPort())", "--token", String(repeating: "0", count: 64),
        "--data-dir", directory + "/data",
      ]
        + ["--node-id", "n1", "--manager-only", "--metrics-addr", "off", "--socket", directory + "/s"]
        + ["--api-addr", "127.0.0.1:\(unusedPort())", "--bind-addr", "127.0.0.1:\(unusedPort())"])
    #expect(refused.code == 5 && refused.errors.contains("connection refused"), "\(refused)")
    #expect(try FileManager.default.contentsOfDirectory(atPath: directory) == [])
  }

  /// The failed attempt's joining key must not make the next start delete the log as a replaced member's.
  @Test func `A cluster that is created after a failed join survives a restart`() async throws {
    let directory = try temporaryDirectory()
    try DataDirectory(directory + "/data").prepare()
    _ = try SecurityDirectory(dataDirectory: directory + "/data").joiningKey()
    let manager = try await ManagerProcess(directory: directory)
    #expect(try await manager.run("service", "create", "web", "--image", "nginx", "--replicas", "0").code == 0)
    #expect(manager.stop().code == 0)
    try await manager.restart(["start"])
    #expect(try await manager.run("service", "inspect", "web").code == 0)
  }

  @Test func `Starting on an address in use reports the address and creates no data directory`() async throws {
    let busy = try await ManagerProcess()
    let data = busy.directory + "/other"
    let token = try await busy.run("cluster", "join-token", "worker", "-q").output.trimmingCharacters(in: .newlines)
    let starts = [
      (
        "--api-addr",
        [
          "cluster", "init", "--manager-only", "--bind-addr", "127.0.0.1:\(unusedPort())", "--socket",
          busy.directory + "/t",
        ]
      ),
      (
        "--bind-addr",
        [
          "cluster", "init", "--manager-only", "--api-addr", "127.0.0.1:\(unusedPort())", "--socket",
          busy.directory + "/t",
        ]
      ),
      ("--metrics-addr", ["worker", "start", "--manager", busy.apiAddress, "--token", token]),
    ]
    for (option, start) in starts {
      let refused = try await WarrenProcess.run(start + ["--data-dir", data, option, busy.apiAddress])
      #expect(
        refused.code == 1 && refused.errors.contains("on \(busy.apiAddress); Address already in use"), "\(refused)")
      #expect(refused.errors.contains(option) && refused.errors.split(separator: "\n").count == 1, "\(refused)")
      #expect(!FileManager.default.fileExists(atPath: data), "\(option)")
    }
    #expect(try await busy.run("node", "list", "-q").output == "n1\n")
  }

  @Test(.timeLimit(.minutes(5)), arguments: [["events", "-f"], ["node", "list", "--watch"]])
  func `An idle streaming command exits quietly when its output is closed`(arguments: [String]) async throws {
    let manager = try await ManagerProcess()
    let process = try WarrenProcess.start(arguments, environment: ["WARREN_SOCKET": manager.socket])
    #expect(!process.output.read().isEmpty)
    process.output.close()
    #expect(try await onOwnThread { process.wait() } == .code(0))
    #expect(process.errors.readToEnd().isEmpty)
  }

  @Test(.timeLimit(.minutes(5))) func `Watching the context list shows a newly added context`() async throws {
    let home = try temporaryDirectory()
    defer { try? FileManager.default.removeItem(atPath: home) }
    let process = try WarrenProcess.start(["context", "list", "--watch"], environment: ["XDG_CONFIG_HOME": home])
    #expect(try await onOwnThread { process.output.read() }.starts(with: "No contexts found".utf8))
    try FileManager.default.createDirectory(atPath: "\(home)/warren/contexts", withIntermediateDirectories: true)
    try Data().write(to: URL(filePath: "\(home)/warren/contexts/shop.json"))
    #expect(String(decoding: try await onOwnThread { process.output.read() }, as: UTF8.self).contains("shop"))
    process.output.close()
    #expect(try await onOwnThread { process.wait() } == .code(0))
  }

  @Test func `The service delete command deletes every named service even if its stdout is closed`() async throws {
    let manager = try await ManagerProcess()
    let names = ["a", "b", "c"]
    for name in names {
      #expect(try await manager.run("service", "create", name, "--image", "x", "--replicas", "0", "--detach").code == 0)
    }
    let process = try WarrenProcess.start(
      ["service", "delete"] + names, environment: ["WARREN_SOCKET": manager.socket])
    process.output.close()
    #expect(try await onOwnThread { process.wait() } == .code(0))
    #expect(try await manager.run("service", "list", "-q").output == "")
  }

  @Test func `A failure to write the output is an error`() throws {
    let process = try ChildProcess("/bin/sh", ["-c", "exec \"$0\" version >/dev/full", WarrenProcess.binary.path])
    #expect(
      process.errors.readToEnd()
        == "error: cannot write to standard output; No space left on device; not all was printed\n")
    #expect(process.wait() == .code(1))
  }

  @Test func `Shell completion lists services, and is silent without a daemon`() async throws {
    let manager = try await ManagerProcess()
    _ = try await manager.run("service", "create", "web", "--image", "nginx", "--replicas", "0", "--detach")
    let names = ["---completion", "service", "ps", "--", "positional@0", "2", "2", "warren", "service", "ps", "w"]
    // Completion gives up after half a second, which a busy machine may exceed, so retry.
    try await eventually("the service is named") {
      let found = try await WarrenProcess.run(names, environment: ["WARREN_SOCKET": manager.socket])
      return found.code == 0 && found.output.contains("web")
    }
    let none = try await WarrenProcess.run(names, environment: ["WARREN_SOCKET": "/run/nowhere.sock"])
    #expect(none.code == 0 && !none.output.contains("web") && none.errors.isEmpty, "\(none)")
    for shell in ["bash", "zsh", "fish"] {
      #expect(try await WarrenProcess.run(["--generate-completion-script", shell]).output.contains("warren"))
    }
  }
}
