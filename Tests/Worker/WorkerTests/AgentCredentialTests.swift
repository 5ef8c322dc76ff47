import ClusterModel
import Foundation
import Logging
import TestKit
import Testing

@testable import Worker

@Suite(.timeLimit(.minutes(10))) struct AgentCredentialTests {
  private let options = VolumeOptions(["type": "cifs", "device": "//nas/docs", "o": "password=hunter2"])

  private func withVolume(_ task: ClusterTask, sealed: Bool) -> ClusterTask {
    var volume = ClusterVolume(id: "v", name: "docs")
    volume.options = options
    var task = task
    task.volumes = [VolumeBinding(volume, at: "/docs", pins: false)]
    if sealed { task.removeCredentials() }
    return task
  }

  @Test func encryptingVolumeCredentialsErasesThePlaintextFromTheJournalWithoutRestartingTheTask() async throws {
    try await AgentFixture.with { node in
      let isInClear: @Sendable () throws -> Bool = {
        try FileManager.default.subpathsOfDirectory(atPath: node.directory).contains {
          FileManager.default.contents(atPath: "\(node.directory)/\($0)")?.range(of: Data("hunter2".utf8)) != nil
        }
      }
      await node.manager.assign(withVolume(node.task { _ in }, sealed: false))
      try await node.life { _ in
        _ = try await node.told(.running)
        #expect(try isInClear())
        let sealed = withVolume(node.task { _ in }, sealed: true)
        await node.manager.grant([NodeSecret(id: sealed.volumes[0].credentialsID, name: "docs", data: options.encoded)])
        await node.manager.assign(sealed)
        try await eventually("the journal is rewritten") { try !isInClear() }
      }
      #expect(try await Journal(path: node.journalPath).load().map(\.attempt) == [0])
    }
  }

  /// A task that is recovered from its container is always sealed.
  @Test func aTaskWaitsForItsSealedVolumeCredentials() async throws {
    let secrets = SecretReconciler(directory: "/tmp/warren-unused-\(UUID())", logger: Logger(label: "test"))
    let task = withVolume(.sample(), sealed: true)
    let (reasons, report) = AsyncStream.makeStream(of: String.self)
    async let inputs = secrets.inputs(for: task, progress: { report.yield($0) })
    let reason = await reasons.first { _ in true }
    #expect(reason?.hasPrefix("waiting for a manager to send the credentials of volume docs;") == true)
    let secret = NodeSecret(id: task.volumes[0].credentialsID, name: "docs", data: options.encoded)
    await secrets.take(.complete([task], secrets: [secret]))
    #expect(try await inputs.volumeOptions == ["v": options])
  }
}
