import ClusterModel
import ClusterStore
import Ingress
import ManagerCore
import Stacks
import WarrenProto

extension ManagerAPI {
  /// - Returns: nil when the request sets no address.
  func chooseAddress(for request: Warren_V1_EnableIngressRequest) async throws -> AddressChoice? {
    if request.address.isEmpty { return nil }
    let ip = try FloatingAddress.parse(request.address)
    let view = try await currentView()
    let settings = try IngressChange(request, newID: .random()).settings(in: view)
    let candidates = AddressChoice.candidates(for: settings, in: view)
    let probes = await probeAddress(ip, on: candidates.compactMap(view.node), within: .seconds(8))
    return try AddressChoice(ip, candidates: candidates, probes: probes, in: store.view)
  }

  /// The nodes that hold the floating address. If several nodes claim the address, they are probed, because a dead
  /// node's last report may be stale.
  func addressHolders(in view: StoreView) async -> [NodeID] {
    let reported = AddressProjection.addressNodes(.holding, in: view)
    guard reported.count > 1, let ip = view.cluster?.ingress?.address?.ip else { return reported.map(\.id) }
    return await probeAddress(ip, on: reported, within: .seconds(2)).filter(\.value.isHeld).keys.sorted()
  }

  private func probeAddress(
    _ ip: IPv4Address, on nodes: [ClusterNode], within limit: Duration
  ) async -> [NodeID: AddressProbe] {
    await withTaskGroup(of: [NodeID: AddressProbe].self) { group in
      for node in nodes {
        group.addTask {
          let probe = try? await withDeadline(limit) { try await operations(on: node.id, for: "").probeAddress(ip) }
          return probe.map { [node.id: $0] } ?? [:]
        }
      }
      var probes: [NodeID: AddressProbe] = [:]
      for await answer in group { probes.merge(answer) { first, _ in first } }
      return probes
    }
  }
}
