import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func allCertificates(_ options: CallOptions) async throws -> [Warren_V1_CertificateStatus] {
    try await allItems(of: \.certificates, next: \.nextPageToken) { page in
      try await call { try await $0.listCertificates(.with { $0.page = page }, options: options) }
    }
  }
}
