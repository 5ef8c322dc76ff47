package import ClusterModel

/// One thing that keeps a task on its node.
package struct Tie: Sendable {
  package enum Cause: Equatable, Sendable {
    case pin
    /// A volume or path with a record.
    case data(VolumeBinding)
    /// Storage that other nodes have too. Its writers change their node together, in a `WriterGroup`.
    case sharedData(VolumeBinding)
    /// The data of a task that shares this task's network namespace.
    case dataInNetwork(VolumeBinding)
    case nodePort(UInt16)
    case hostNetwork
    case runsOnce
    /// The files that a container of the Compose life cycle keeps outside its volumes.
    case ownFiles
    case device(String)
    /// A path that the task only reads.
    case readPath(String)
    /// Any other mount of something that the node has, such as a socket.
    case mount(String)
    case global
  }

  package let cause: Cause
  /// The strongest occasion against which the tie holds.
  package let limit: Occasion

  /// The data that the task would be without on another node.
  package var data: VolumeBinding? {
    switch cause {
    case .data(let binding), .sharedData(let binding), .dataInNetwork(let binding): binding
    default: nil
    }
  }

  package var isSharedData: Bool { if case .sharedData = cause { true } else { false } }

  /// Completes "it stays, because …".
  package var text: String {
    switch cause {
    case .pin: "it is pinned"
    case .data(let binding), .sharedData(let binding): "it uses \(Self.name(of: binding))"
    case .dataInNetwork(let binding): "it shares its network with the user of \(Self.name(of: binding))"
    case .nodePort(let port): "clients reach it at port \(port) of its node"
    case .hostNetwork: "it uses the host's network"
    case .runsOnce: "it runs only once"
    case .ownFiles: "its container keeps its own files"
    case .device(let name): "it uses the device \(name)"
    case .readPath(let path): "it reads \(path)"
    case .mount(let source): "it mounts \(source)"
    case .global: "its service is global"
    }
  }

  private static func name(of binding: VolumeBinding) -> String {
    binding.path.isEmpty ? "volume \(binding.name)" : binding.path
  }
}

extension ServiceSpec {
  /// The strongest occasion against which an anonymous volume without a standby keeps a replica; nil for a cache. One
  /// of several replicas may start empty after a loss, since the others keep serving.
  package var limitOfAnonymousVolumes: Occasion? {
    if isDisposable { return nil }
    return mode.replicas ?? 0 > 1 ? .drain : .loss
  }

  package var isSingleContainer: Bool { task.followsCompose && mode.replicas == 1 }
}
