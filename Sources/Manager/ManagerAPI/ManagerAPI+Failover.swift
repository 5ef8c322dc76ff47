import ClusterModel
import ClusterStore
import DataRules
package import GRPCCore
import ManagerCore
import Protection
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func startFailover(
    request: Warren_V1_StartFailoverRequest, context: ServerContext
  ) async throws -> Warren_V1_StartFailoverResponse {
    let view = try await currentView()
    let volume = try view.findVolume(request.id)
    let group = try view.findStandbyGroup(of: volume)
    var response = Warren_V1_StartFailoverResponse()
    response.volumes = view.volumes(of: group).map(\.name).sorted()
    response.fromNodeID = group.primary.rawValue
    response.toNodeID = group.standbyNode?.rawValue ?? ""
    if request.dryRun {
      try await preview(group, in: view, &response)
      return response
    }
    var failover = FailoverRequest(group: group.id.rawValue, epoch: group.epoch)
    if request.hasFailover { failover = FailoverRequest(wire: request.failover) }
    failover.isAutomatic = false
    guard failover.group == group.id.rawValue else {
      throw WarrenError(.failedPrecondition, "volume \(volume.name) has another standby now; run the command again")
    }
    if !request.machineIsOff, view.unfinishedFailover(of: group.id) == nil, !failover.isSwitchover {
      let plan = try FailoverPlan(group, in: view)
      let reading = try await copier.readReplica(of: group, now: store.now())
      if let refusal = plan.refusalUnlessOff(with: reading) { throw refusal }
    }
    let operations = try await start("StartFailover", requestID: request.requestID) {
      [try FailoverPlan.start(failover, of: volume.name, in: &$0)]
    }
    response.operation = operations.first ?? .init()
    response.failover = response.operation.failover
    return response
  }

  private func preview(
    _ group: StandbyGroup, in view: StoreView, _ response: inout Warren_V1_StartFailoverResponse
  ) async throws {
    if let running = view.unfinishedFailover(of: group.id) {
      response.operation = running.wire
      response.failover = response.operation.failover
      return
    }
    let plan = try FailoverPlan(group, in: view)
    let reading = plan.isSwitchover ? nil : try await copier.readReplica(of: group, now: store.now())
    let failover = try plan.request(with: reading)
    response.failover = failover.wire
    response.fenced = reading?.isFenced(in: group) == true
    response.refusalUnlessOff = plan.refusalUnlessOff(with: reading)?.message ?? ""
    response.warnings = plan.warnings(about: reading, in: view)
    if view.isReady(group.primary), let fault = group.fault { response.primaryFault = fault.text }
    if let time = failover.dataTime, !failover.isLossless { response.age = (store.now() - time).wire }
  }
}
