import ClusterModel
import Dispatch
import TestKit

@testable import ManagerCore

/// A file system that several machines have at `ModelShare.point`.
final class ModelShare {
  static let point = "/nfs"
  static let mount = NodeMount(point: point, type: "nfs4", source: "nas:/export")
  /// A directory with files, an empty one, and one that does not exist at first.
  static let paths = ["/nfs/db", "/nfs/www", "/nfs/new"]

  var disk = ModelDisk()
  /// The paths that have each token of a proof.
  var tokens: [String: Set<String>] = [:]
  var refusesTokens = false
}

extension String {
  var isOnShare: Bool { isWithin(ModelShare.point) }
}

extension ModelMachine {
  var hasShare: Bool { disk.unmounted != ModelShare.point }

  func mount(holding path: String) -> NodeMount { path.isOnShare && hasShare ? shareMount : NodeMount(point: "/") }

  /// The disk that holds the path now.
  subscript(holding path: String) -> ModelDisk {
    get { path.isOnShare && hasShare ? share.disk : disk }
    set { if path.isOnShare && hasShare { share.disk = newValue } else { disk = newValue } }
  }

  func survey(_ paths: Set<String>) -> NodeData {
    var data = disk.survey(paths)
    for path in paths where path.isOnShare && hasShare { data.paths[path] = share.disk.state(of: path) }
    return data
  }

  /// Answers as `MountProbe` does.
  func probeMounts(_ query: MountQuery) -> [String: NodeMount] {
    var paths = query.paths
    switch query.step {
    case .inspect: break
    case .writeToken:
      paths.removeAll { mount(holding: $0).isLocal || share.refusesTokens }
      share.tokens[query.token] = Set(paths)
    case .findToken: paths.removeAll { !hasShare || share.tokens[query.token]?.contains($0) != true }
    case .removeToken:
      share.tokens[query.token] = nil
      paths = []
    }
    return Dictionary(uniqueKeysWithValues: paths.map { ($0, mount(holding: $0)) })
  }
}

/// Lets the synchronous model call the leader's asynchronous code. The caller blocks while that code runs on a private
/// serial queue, so it needs no thread of the shared pool, and no two threads use a machine at once.
final class ModelCalls: TaskExecutor, @unchecked Sendable {
  private struct Node: WithoutVolumes, @unchecked Sendable {
    let machine: ModelMachine

    func probeMounts(_ query: MountQuery) -> [String: NodeMount] { machine.probeMounts(query) }
  }

  private let jobs = DispatchQueue(label: "model.jobs")
  private var result: Any?

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    jobs.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }

  func ask<Value: Sendable>(
    _ reached: [ModelMachine], _ body: @escaping @Sendable (VolumeCopier) async -> Value
  ) -> Value? {
    let nodes = Dictionary(uniqueKeysWithValues: reached.map { ($0.id, Node(machine: $0)) })
    let done = DispatchSemaphore(value: 0)
    Task.detached(executorPreference: self) {
      self.result = await body(VolumeCopier { nodes[$0] })
      done.signal()
    }
    done.wait()
    return result as? Value
  }
}
