import ClusterModel
import ClusterSecurity
import FoundationEssentials

/// A context that reaches its managers through SSH. Its file holds no key.
struct SSHContext: Codable, Equatable, Sendable {
  /// The managers, as URLs.
  var ssh: [String]
  /// Nil while `cluster create` has yet to start the cluster.
  var cluster: String?
  /// Until then `cluster create` knows its own cluster by this: see `Machine.setupID`.
  var setupID: String?
  /// By node: the URL of each machine that `cluster create` or `node add` has set up.
  var machines: [String: String] = [:]
  /// True once `--open-firewall` was given, after which promotions and removals change ufw's rules too.
  var opensFirewall: Bool?

  var managers: [SSHDestination] { ssh.compactMap { try? SSHDestination($0) } }
}

extension ContextDirectory {
  /// Nil for a context with a certificate.
  /// - Throws: `notFound`.
  func sshContext(_ name: String) throws(WarrenError) -> SSHContext? {
    let file = Data(try bytes(name))
    let context = try? JSONDecoder().decode(SSHContext.self, from: file)
    return context?.managers.isEmpty == false ? context : nil
  }

  func keep(_ context: SSHContext, as name: String) throws { try keep(try PrivateFile.json(context), as: name) }
}
