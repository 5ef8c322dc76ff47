package import ClusterModel
package import ClusterStore

package enum FixedAddressRules {
  /// Checks a service's fixed addresses. Call it after storing all services, so that a deploy can swap two addresses.
  /// - Throws: `invalidArgument` for several replicas, `alreadyExists` for an address that is in use.
  package static func check(of service: ClusterService, in view: StoreView) throws(WarrenError) {
    try service.spec.validateFixedAddresses()
    for address in service.spec.task.fixedAddresses {
      guard let clash = try clash(of: address, besides: service.id, in: view) else { continue }
      throw WarrenError(
        .alreadyExists,
        "service \(service.spec.name) cannot have the address \(address); \(clash); nothing was changed; "
          + "choose another ipv4_address")
    }
  }

  private static func clash(
    of address: IPv4Address, besides id: ServiceID, in view: StoreView
  ) throws(WarrenError) -> String? {
    let range = try AddressRules.availableRange(in: view)
    if range.subnet.contains(address) { return "it is in the cluster's range \(range)" }
    let node = view.nodes.first { $0.description.underlay?.addresses.contains(address.description) == true }
    if let node { return "node \(node.id) has it" }
    let holder = view.services.first { $0.id != id && !$0.deleting && $0.spec.task.fixedAddresses.contains(address) }
    return holder.map { "service \($0.spec.name) has it" }
  }
}
