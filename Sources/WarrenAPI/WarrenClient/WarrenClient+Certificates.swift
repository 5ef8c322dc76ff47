import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func allCertificates(_ options: CallOptions) async throws -> [Warren_V1_CertificateStatus] {
    var request = Warren_V1_ListCertificatesRequest()
    var certificates: [Warren_V1_CertificateStatus] = []
    repeat {
      let page = try await call(needing: .availability) { try await $0.listCertificates(request, options: options) }
      certificates += page.certificates
      request.page.token = page.nextPageToken
    } while !request.page.token.isEmpty
    return certificates
  }
}
