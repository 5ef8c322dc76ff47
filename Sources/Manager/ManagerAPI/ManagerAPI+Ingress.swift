import ClusterModel
import ClusterStore
import Conditions
package import GRPCCore
import Ingress
import Stacks
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// Needs no request id: a repeated call changes nothing.
  package func enableIngress(
    request: Warren_V1_EnableIngressRequest, context: ServerContext
  ) async throws -> Warren_V1_EnableIngressResponse {
    let choice = try await chooseAddress(for: request)
    let change = IngressChange(request, newID: .random(), address: choice?.address)
    let findings = try await store.update { try change.apply(to: &$0, .init(sealer: sealer, now: store.now())) }
    let view = store.view
    return .with {
      if let settings = view.ingressSettings { $0.settings = settings.wire }
      if let proxy = view.ingressProxy { $0.proxy = serviceAnswer(proxy, in: view, isListed: true) }
      $0.findings = findings.map(\.wire)
      $0.addressWarnings = choice?.warnings ?? []
    }
  }

  package func disableIngress(
    request: Warren_V1_DisableIngressRequest, context: ServerContext
  ) async throws -> Warren_V1_DisableIngressResponse {
    let operations = try await start("DisableIngress", requestID: request.requestID) { transaction in
      try StackOperations.disableIngress(in: &transaction).map { [$0] } ?? []
    }
    return .with { if let operation = operations.first { $0.operation = operation } }
  }

  package func getIngress(
    request: Warren_V1_GetIngressRequest, context: ServerContext
  ) async throws -> Warren_V1_GetIngressResponse {
    let view = try await currentView()
    let holders = await addressHolders(in: view)
    let certificates = CertificateQueries.hostCertificates(now: store.now(), in: view)
    let (page, next) = try Pager(request.page).page(view.declaredHosts, by: \.id) {
      answer($0, certificate: $0.needsCertificate ? certificates[$0.name] : nil, in: view)
    }
    return try .with {
      if let settings = view.ingressSettings { $0.settings = settings.wire }
      if let proxy = view.ingressProxy { $0.proxy = serviceAnswer(proxy, in: view, isListed: true) }
      $0.composeFile = try IngressStack.composeFile(of: view.ingressProxy?.spec)
      $0.problems = view.ingressProblems
      $0.problems += AddressConditions.addressProblems(now: store.now(), in: view)
      $0.addressHolders = holders.map(\.rawValue)
      $0.addressBackups = AddressProjection.addressNodes(.backup, in: view).map(\.id.rawValue)
      $0.hosts = page
      $0.nextPageToken = next
    }
  }

  private func answer(_ host: IngressHost, certificate: HostCertificate?, in view: StoreView) -> Warren_V1_IngressHost {
    .with {
      $0.name = host.name
      $0.service = host.service
      $0.port = UInt32(host.port)
      $0.fromLabels = host.isFromLabels
      $0.problem = view.problem(of: host) ?? certificate?.problem ?? ""
      if let expiry = certificate?.expiresAt { $0.certificateExpiresAt = expiry.wire }
    }
  }
}
