import ClusterModel
import ClusterSecurity
import ClusterTLS
import Logging
import NodeMembership
import WarrenAPI

/// Asks a given manager for the list of all managers. A manager needs this if all the peers that it knew were replaced
/// or moved while the manager was offline.
struct ManagerHints {
  /// The API addresses to ask, as `HOST:PORT`.
  let addresses: [String]
  let credentials: NodeCredentials
  let logger: Logger

  /// Returns the first answer, or nil if no manager answers. Failures are only logged, so that the node still resumes.
  func ask() async -> [PeerBook.Entry]? {
    if addresses.isEmpty { return nil }
    do {
      let entries = try await CertificateCalls(CurrentCredentials(credentials), now: { .now }, managers: { addresses })
        .nodes()
        .compactMap(PeerBook.Entry.init)
      let text = entries.map { "\($0.node) (\($0.raftAddress))" }.joined(separator: ", ")
      logger.info("managers.asked", metadata: ["managers": "\(text)"])
      return entries.isEmpty ? nil : entries
    } catch {
      logger.warning(
        "managers.not-asked", metadata: ["addresses": "\(addresses.joined(separator: ","))", "error": "\(error)"])
      return nil
    }
  }
}
