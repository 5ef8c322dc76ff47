import ClusterModel
import ClusterStore
import FoundationEssentials
package import GRPCCore
import Ingress
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func addCertificate(
    request: Warren_V1_AddCertificateRequest, context: ServerContext
  ) async throws -> Warren_V1_AddCertificateResponse {
    let dns = request.hasDns ? DNSChallenge(wire: request.dns) : nil
    let id = try await once("AddCertificate", request.requestID) {
      try CertificateChanges.addCertificate(names: request.names, dns: dns, sealer: sealer, in: &$0).rawValue
    }
    return try .with { $0.certificate = try CertificateQueries.certificateStatus(id, now: store.now(), in: store.view) }
  }

  package func importCertificate(
    request: Warren_V1_ImportCertificateRequest, context: ServerContext
  ) async throws -> Warren_V1_ImportCertificateResponse {
    var response = Warren_V1_ImportCertificateResponse()
    let id = try await once("ImportCertificate", request.requestID) {
      let result = try CertificateChanges.importCertificate(
        chain: Array(request.chain), key: Array(request.key), sealer: sealer, now: store.now(), in: &$0)
      response.warnings = result.warnings
      return result.id.rawValue
    }
    response.certificate = try CertificateQueries.certificateStatus(id, now: store.now(), in: store.view)
    return response
  }

  package func listCertificates(
    request: Warren_V1_ListCertificatesRequest, context: ServerContext
  ) async throws -> Warren_V1_ListCertificatesResponse {
    let all = try await CertificateQueries.certificateStatuses(now: store.now(), in: currentView())
    let (page, next) = try Pager(request.page).page(all, by: \.name) { $0 }
    return .with {
      $0.certificates = page
      $0.privateAuthority = store.view.cluster?.privateAuthority?.certificate ?? ""
      $0.nextPageToken = next
    }
  }

  package func renewCertificate(
    request: Warren_V1_RenewCertificateRequest, context: ServerContext
  ) async throws -> Warren_V1_RenewCertificateResponse {
    let id = try await once("RenewCertificate", request.requestID) {
      try CertificateChanges.requestOrder(of: request.name, now: store.now(), in: &$0).rawValue
    }
    return try .with { $0.certificate = try CertificateQueries.certificateStatus(id, now: store.now(), in: store.view) }
  }

  package func deleteCertificate(
    request: Warren_V1_DeleteCertificateRequest, context: ServerContext
  ) async throws -> Warren_V1_DeleteCertificateResponse {
    let id = try await once("DeleteCertificate", request.requestID) {
      try CertificateChanges.deleteCertificate(request.name, force: request.force, now: store.now(), in: &$0).rawValue
    }
    return .with { $0.id = id }
  }
}
