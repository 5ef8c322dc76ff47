import ClusterModel
import Testing

@testable import Orchestration

/// The rows of the table in docs/reference/moves.md.
struct TiesTests {
  /// The strongest occasion against which the first replica stays.
  private func limit(replicas: Int = 1, _ change: (inout ServiceSpec, inout ClusterTask) -> Void) -> Occasion? {
    var spec = ServiceSpec(
      name: "web", mode: .replicated(replicas: replicas), task: TaskSpec(container: ContainerSpec(image: "web")))
    var task = ClusterTask(nextOf: ClusterService(id: "s", spec: spec), slot: 1)
    change(&spec, &task)
    task.spec = spec.task
    let ties = Ties(of: task, service: spec)
    return [Occasion.loss, .drain, .reboot, .rebalance].first { ties.hold(against: $0) }
  }

  @Test func writtenDataWaitsForALostNode() {
    #expect(limit { spec, _ in spec.task.pin = true } == .loss)
    let named = limit { spec, task in
      spec.task.container.mounts = [Mount(kind: .volume, source: "rows", target: "/d")]
      task.volumes = [VolumeBinding(ClusterVolume(id: "v", name: "rows"), at: "/d", pins: true)]
    }
    #expect(named == .loss)
    let path = limit(replicas: 2) { spec, task in
      spec.task.container.mounts = [Mount(kind: .bind, source: "/srv/db", target: "/d")]
      task.paths = [VolumeBinding(ClusterVolume(id: "p", path: "/srv/db", on: "n1"), at: "/d", pins: false)]
    }
    #expect(path == .loss)
  }

  @Test(arguments: [(1, false, Occasion.loss), (2, false, .drain), (1, true, nil)] as [(Int, Bool, Occasion?)])
  func anAnonymousVolumeHoldsTheOnlyReplicaLongest(replicas: Int, isDisposable: Bool, expected: Occasion?) {
    let found = limit(replicas: replicas) { spec, task in
      spec.isDisposable = isDisposable
      task.status.anonymousVolumes = ["/d"]
    }
    #expect(found == expected)
  }

  @Test func whatClientsReachAtItsNodeWaitsOutAReboot() {
    #expect(limit { spec, _ in spec.task.network = .host } == .reboot)
  }

  @Test func theOnlyComposeContainerWaitsOutARebootUnlessAKeyLetsItMove() {
    func compose(replicas: Int = 1, _ change: (inout ServiceSpec) -> Void = { _ in }) -> Occasion? {
      limit(replicas: replicas) { spec, _ in
        spec.task.container.options.keepsFiles = true
        change(&spec)
      }
    }
    #expect(compose() == .reboot)
    #expect(compose(replicas: 2) == nil)
    #expect(compose { $0.isDisposable = true } == .rebalance)
    #expect(compose { $0.defaultStandby = StandbyPolicy() } == .rebalance)
    #expect(compose { ($0.isDisposable, $0.task.restart.condition) = (true, .none) } == .reboot)
  }

  @Test func whatATaskOnlyUsesOfItsNodeHoldsItInARebalance() {
    #expect(limit { spec, _ in spec.task.container.devices = ["/dev/ttyUSB0"] } == .rebalance)
    let reader = limit { spec, _ in
      spec.task.container.mounts = [Mount(kind: .bind, source: "/srv/media", target: "/m", readOnly: true)]
    }
    #expect(reader == .rebalance)
    #expect(limit { _, _ in } == nil)
  }
}
