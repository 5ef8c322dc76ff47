import ClusterModel
import Foundation
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import AccessControl
@testable import ManagerAPI

@Suite struct FieldAccessTests {
  @Test func everyFieldInTheAPIForViewersAndDeployersHasAnAccessLevel() throws {
    let schema = try ProtoSchema()
    var levels: [String: [String: FieldAccess.Level]] = [:]
    for (name, fields) in FieldAccess.levels { levels[try #require(name.components(separatedBy: ".").last)] = fields }
    let open = RPCPolicy.table.filter { [.viewers, .deployers, .browsers].contains(where: $0.value.has) }.keys
    var pending = try open.flatMap { try #require(schema.methods[$0]) }
    var reached: Set<String> = []
    while let message = pending.popLast() {
      guard let fields = schema.messages[message], !fields.isEmpty, reached.insert(message).inserted else { continue }
      let listed = levels[message] ?? [:]
      #expect(Set(listed.keys) == Set(fields.map(\.name)), "classify the fields of \(message) in FieldAccess")
      pending += fields.filter { listed[$0.name] != .adminOnly }.map(\.type)
    }
    #expect(reached == Set(levels.keys))
    let special = reached.flatMap { schema.messages[$0] ?? [] }.filter { $0.type.contains(/^(s?fixed|sint|float)/) }
    #expect(special.map(\.name) == ["unix_nanoseconds"], "FieldFilter needs a method for each such encoding")
  }

  /// The message without the fields of later releases, which a round trip through JSON drops.
  private func known<Wire: SwiftProtobuf.Message>(_ message: Wire) throws -> Wire {
    try Wire(jsonString: message.jsonString())
  }

  @Test func theFieldFilterLeavesUnrestrictedFieldsUnchanged() throws {
    for seed: UInt64 in 1...30 {
      var random = RandomModel(seed: seed)
      let service = try known(random.service().wire)
      var task = try known(random.task().wire)
      // The source of a shared file system is closed, because it names the owner's server.
      for list in [\Warren_V1_Task.volumes, \.paths] {
        for index in task[keyPath: list].indices where task[keyPath: list][index].hasMount {
          task[keyPath: list][index].mount.source = ""
        }
      }
      var node = try known(random.node().wire)
      // These fields are closed, because they name the images and paths of all stacks, and the owner's checkouts.
      node.missingPaths = []
      node.imageSupport = [:]
      node.followers = []
      #expect(try FieldFilter.answer(service, for: .deployer) == service)
      #expect(try FieldFilter.answer(task, for: .deployer) == task)
      #expect(try FieldFilter.answer(node, for: .viewer) == node)
    }
  }

  @Test func aViewerGetsABatchOfLogLinesUnchanged() throws {
    var batch = LogBatch()
    for size in [0, 3, 300] {
      batch.append(LogLine(at: Timestamp(seconds: 1 << 30), stream: .stdout, bytes: .init(repeating: 65, count: size)))
    }
    let message = try #require(try batch.messages(acceptsBatches: true).first)
    #expect(try FieldFilter.answer(message, for: .viewer) == message)
  }

  @Test func aViewerSeesNoValueThatMayBeAPassword() throws {
    let password = "hunter2"
    var wire = Warren_V1_Service()
    wire.spec.labels = ["auth": password, ServiceSpec.stackLabel: "shop"]
    wire.spec.task.container = .with {
      $0.env = ["PASSWORD=\(password)"]
      $0.entrypoint = [password]
      $0.args = [password]
      $0.labels = ["auth": password]
      $0.options.postStart = [.with { $0.command = [password] }, .with { $0.env = ["A=\(password)"] }]
    }
    wire.spec.task.readiness.exec.command = [password]
    wire.spec.task.liveness.http.path = "/?key=\(password)"
    let shown = try FieldFilter.answer(wire, for: .viewer)
    #expect(try !shown.jsonString().contains(password))
    #expect(shown.spec.task.container.env == ["PASSWORD=(hidden)"])
    #expect(shown.spec.labels == ["auth": "(hidden)", ServiceSpec.stackLabel: "shop"])
  }

  @Test func settingAnAdminOnlyFieldAsADeployerFailsWithAnErrorThatNamesTheField() throws {
    let request = Warren_V1_CreateVolumeRequest.with { $0.options = ["device": "/"] }
    let error = #expect(throws: WarrenError.self) { try FieldFilter.check(request: request, for: .deployer) }
    #expect(error?.code == .permissionDenied && error?.message.contains("'options'") == true)
  }

  @Test func aDeployersRequestIsRefusedIfItContainsAnUnknownProtobufField() throws {
    // Field 1000, with the value 1.
    let request = try Warren_V1_ApplyServicesRequest(serializedBytes: [0xc0, 0x3e, 1] as [UInt8])
    #expect(throws: WarrenError.self) { try FieldFilter.check(request: request, for: .deployer) }
  }
}
