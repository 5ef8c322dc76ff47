import ClusterModel
import DockerAPI
import Foundation
import Logging
import Testing

@testable import Worker

@Suite struct IngressReconcilerTests {
  private let certificate = ProxyCertificate(id: "a", chain: "{{{ env \"X\" }}\nchain", key: "private-key")

  @Test func templateSyntaxIsEscapedInTheTraefikConfiguration() throws {
    let file = try TraefikConfiguration([.certificate(certificate)]).file()
    #expect(!String(decoding: file, as: UTF8.self).contains("{{"))
    let root = try #require(try JSONSerialization.jsonObject(with: file) as? [String: [String: Any]])
    let pairs = root["tls"]?["certificates"] as? [[String: String]]
    #expect(pairs == [["certFile": certificate.chain, "keyFile": certificate.key]])
  }

  @Test func theProxyConfigurationSurvivesLossOfTheJournalAndIsClearedWhenTheManagerSendsNone() async throws {
    let directory = ProxyDirectory(root: "/tmp/ingress-\(UUID())")
    defer { directory.remove() }
    try directory.write(try TraefikConfiguration([.certificate(certificate)]).file())
    let read = { try String(contentsOfFile: "\(directory.mounted)/config/warren.yml", encoding: .utf8) }
    let reconciler = IngressReconciler(
      directory: directory.root, routes: DockerRoutes(cluster: "c", node: "n", version: "1"), now: { .epoch },
      logger: Logger(label: "test"))
    await reconciler.take(Assignment())
    #expect(try read().contains(certificate.key))
    await reconciler.take(.complete([]))
    #expect(try !read().contains(certificate.key))
    await reconciler.leave()
    #expect(!directory.exists)
  }

  @Test func theJournalSealsCertificateKeys() async throws {
    let root = "/tmp/ingress-\(UUID())"
    try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: root) }
    try await Journal(path: "\(root)/db").ingress.write(Changes(updated: [.certificate(certificate)]))
    #expect(try await Journal(path: "\(root)/db").ingress.read().records == [.certificate(certificate)])
    #expect(try Data(contentsOf: URL(filePath: "\(root)/db")).range(of: Data(certificate.key.utf8)) == nil)
  }
}
