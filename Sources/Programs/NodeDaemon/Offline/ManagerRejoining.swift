import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import Logging
import NodeMembership
import ProgramSupport
import Raft
import RaftStorage
import WarrenAPI

/// `manager rejoin`: gives a manager that lost its log a new member number and an empty log.
package struct ManagerRejoining: Sendable {
  let dataDir: String
  let manager: String?
  let console: Console

  package init(dataDir: String, manager: String?, console: Console) {
    self.dataDir = dataDir
    self.manager = manager
    self.console = console
  }

  package func run() async throws {
    let security = SecurityDirectory(dataDirectory: dataDir)
    guard let keys = try security.keptSealingKeys(), let own = try security.credentials(sealedWith: keys) else {
      throw WarrenError(
        .notFound,
        "\(dataDir) has no keys of a node; remove the node on another manager (warren node remove NODE), and join with a token: warren manager join"
      )
    }
    let node = own.identity.node
    guard own.identity.role == .manager else {
      throw WarrenError(
        .failedPrecondition, "\(dataDir) belongs to \(own.identity), which has no log to lose; start it: warren start")
    }
    try SupersededMark(dataDir).check()
    let hasLog = LogDatabase.exists(dataDirectory: dataDir)
    if hasLog { try Self.checkDamaged(dataDir) }
    let renewed = try await newMember(own)
    guard let number = renewed.managers.first(where: { $0.node == node })?.memberID, number != 0 else {
      throw WarrenError(.failedPrecondition, "the manager that answered is too old to let a manager rejoin; upgrade it")
    }
    try PeerBook.write(renewed.managers.map(PeerBook.Entry.init), dataDirectory: dataDir)
    try security.keep(renewed.credentials, sealedWith: keys)
    let identity = LogIdentity(clusterID: own.identity.cluster, nodeID: node, memberID: number)
    var aside: String?
    if hasLog {
      aside = try LogRecovery(dataDirectory: dataDir).rejoin(as: identity)
    } else {
      try LogDatabase.create(dataDirectory: dataDir, identity: identity, founders: [], logger: .silent).close()
    }
    console.line("✓ Manager \(node) rejoined as member \(number) of cluster \(own.identity.cluster)")
    if let aside { console.line("  The damaged log is in \(aside)") }
    console.line("  Start it with: warren start --data-dir \(dataDir)")
  }

  /// - Throws: `.failedPrecondition` if the log is intact. A manager with an intact log does not need to rejoin.
  static func checkDamaged(_ dataDir: String) throws {
    let found: LogRecovery.Report
    do { found = try LogRecovery(dataDirectory: dataDir).inspect() } catch let error as WarrenError
      where error.code == .dataLoss
    { return }
    guard found.damage == nil else { return }
    throw WarrenError(
      .failedPrecondition,
      "the log in \(dataDir) is intact, nothing was changed; start it: warren start --data-dir \(dataDir)")
  }

  private func newMember(_ own: NodeCredentials) async throws -> CertificateCalls.Renewed {
    var others =
      try manager?.split(separator: ",").map { try HostPort(parsing: String($0), option: "--manager").description }
      ?? []
    if others.isEmpty, let book = try? PeerBook(dataDirectory: dataDir, logger: .silent) {
      others = book.apiAddresses(except: own.identity.node)
    }
    guard !others.isEmpty else {
      throw WarrenError(
        .invalidArgument, "\(dataDir) does not say where the other managers are; name them with --manager HOST:PORT")
    }
    let key = P256.Signing.PrivateKey()
    let calls = CertificateCalls(CurrentCredentials(own), now: { .now }) { [others] in others }
    return try await calls.renew(try CertificateRequest.make(for: own.identity.node, key: key), key, asNewMember: true)
  }
}
