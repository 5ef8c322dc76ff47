import ClusterModel
import ClusterSecurity
import ClusterStore
import Conditions
import Forecast
package import GRPCCore
import NodeMembership
import Protection
import Stacks
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  private static let mostConditions = 500

  package func getStatus(
    request: Warren_V1_GetStatusRequest, context: ServerContext
  ) async throws -> Warren_V1_GetStatusResponse {
    var draft = StoreTransaction(base: try await currentView())
    // The store has no record of a client context that an older version exported. Add one to the draft transaction,
    // which is never committed, so that the conditions also cover the caller's certificate.
    if let caller = AuthorizedCall.current?.certificate, !caller.identity.role.isNode {
      try NodeReports.record(context: caller.identity.node.rawValue, caller.certificate, in: &draft)
    }
    let view = draft.view
    var conditions = conditionReader.conditions(in: view)
    if let call = AuthorizedCall.current, call.context != nil || call.isBrowser {
      for index in conditions.indices where conditions[index].isDetailSecret { conditions[index].detail = "" }
    }
    return .with {
      $0.healthy = conditions.isEmpty
      $0.conditions = conditions.prefix(Self.mostConditions).map(\.wire)
      $0.omitted = UInt32(clamping: conditions.count - Self.mostConditions)
      $0.silences = AlertRules.silences(at: store.now(), in: view).map(\.wire)
      $0.nodes = UInt32(clamping: view.nodes.count)
      $0.services = UInt32(clamping: view.services.count)
      let incidents = eventLog?.recentIncidents ?? []
      $0.incidents = incidents.filter { !$0.service.isEmpty }
      $0.outages = incidents.filter { !$0.nodeID.isEmpty }
      $0.failedWork = incidents.filter { !$0.work.isEmpty }
      let forecast = forecaster.summary(in: view)
      if let forecast { $0.forecast = forecast.summary }
      $0.gaps = (forecast?.gaps ?? []) + ProtectionGaps.find(in: view)
      $0.drainedServices = view.servicesStoppedByDrain
      $0.skippedStacks = Followers.skipped(in: view)
      $0.drainedNodes = view.nodes.filter { $0.availability == .drain }.map(\.id.rawValue).sorted()
      $0.rebootingNodes = view.nodes.filter(\.isRebooting).map(\.id.rawValue).sorted()
    }
  }

  package func addAlert(
    request: Warren_V1_AddAlertRequest, context: ServerContext
  ) async throws -> Warren_V1_AddAlertResponse {
    let receiver = try AlertReceiver(id: .random(), request)
    let id = try await once("AddAlert", request.requestID) { transaction in
      try AlertRules.add(receiver, url: request.url, sealer: sealer, in: &transaction)
      return receiver.id.rawValue
    }
    let warning = await alertSender?.probe(request.url)
    return try .with {
      $0.alert = try AlertRules.findAlertReceiver(id, in: store.view).answer
      $0.warning = warning ?? ""
    }
  }

  package func listAlerts(
    request: Warren_V1_ListAlertsRequest, context: ServerContext
  ) async throws -> Warren_V1_ListAlertsResponse {
    let view = try await currentView()
    let (page, next) = try Pager(request.page).page(view.alertReceivers, by: \.name) { $0.answer }
    return .with {
      $0.alerts = page
      $0.nextPageToken = next
    }
  }

  package func testAlert(
    request: Warren_V1_TestAlertRequest, context: ServerContext
  ) async throws -> Warren_V1_TestAlertResponse {
    let view = try await currentView()
    let receiver = try AlertRules.findAlertReceiver(request.name, in: view)
    guard let alertSender else { throw WarrenError(.failedPrecondition, "this manager sends no alerts; ask another") }
    try await alertSender.test(receiver, in: view, now: store.now())
    return .with { $0.id = receiver.id.rawValue }
  }

  package func deleteAlert(
    request: Warren_V1_DeleteAlertRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteAlertResponse {
    let id = try await once("DeleteAlert", request.requestID) { transaction in
      let receiver = try AlertRules.findAlertReceiver(request.name, in: transaction.view)
      try transaction.remove(receiver)
      return receiver.id.rawValue
    }
    return .with { $0.id = id }
  }

  package func silenceAlerts(
    request: Warren_V1_SilenceAlertsRequest, context: ServerContext
  ) async throws -> Warren_V1_SilenceAlertsResponse {
    let silence = try await store.update {
      try AlertRules.silence(request.target, for: Duration(wire: request.duration), now: store.now(), in: &$0)
    }
    return .with { $0.silence = silence.wire }
  }
}

extension AlertReceiver {
  fileprivate var answer: Warren_V1_AlertReceiver {
    var shown = self
    shown.sealedURL = []
    return shown.wire
  }
}
