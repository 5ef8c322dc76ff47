package import ClusterModel
import ClusterSecurity
import CommandKit
import FoundationEssentials

/// A context that reaches its managers through SSH. Its file holds no key.
package struct SSHContext: Codable, Equatable, Sendable {
  /// The managers, as URLs.
  package var ssh: [String]
  /// The cluster's id; nil until `cluster create` has started the cluster.
  package var cluster: String?
  /// A marker that lets a repeated `cluster create` recognise the cluster it began, before `cluster` has been saved.
  package var setupID: String?
  /// The SSH URL of each machine that `cluster create` or `node add` has set up, by node id.
  package var machines: [String: String] = [:]
  /// Whether `--open-firewall` was ever given. If so, promoting or removing a node also updates the ufw firewall.
  package var opensFirewall: Bool?
  /// The workers that reach the managers at addresses other than the advertised ones, for example through a NAT.
  package var outsideWorkers: [String]?

  package init(ssh: [String]) {
    self.ssh = ssh
  }

  package var managers: [SSHDestination] { ssh.compactMap { try? SSHDestination($0) } }

  /// Warns that workers which reach the managers through a NAT will not find new managers. The cluster tells workers
  /// only the managers' advertised addresses, which those workers cannot reach.
  package func warnOfOutsideWorkers() {
    for node in outsideWorkers ?? [] {
      Terminal.warn(
        "\(node) knows only the public addresses of the managers that it was added with; if none of them is left, "
          + "run: warren node add \(machines[node] ?? node) --manager-addr PUBLIC_ADDRESS")
    }
  }
}

extension ClientSettings {
  /// The context in use, if it reaches its managers through SSH and has a file.
  package func sshContext() async throws -> (name: String, context: SSHContext)? {
    let (target, name) = try await ClusterTarget.find(socket: socket, manager: manager, context: context)
    guard case .ssh = target, let name, let known = try? ContextDirectory().sshContext(name) else { return nil }
    return (name, known)
  }
}

extension ContextDirectory {
  /// Returns the SSH context of this name, or nil if that context uses a certificate.
  /// - Throws: `notFound`.
  package func sshContext(_ name: String) throws(WarrenError) -> SSHContext? {
    let file = Data(try bytes(name))
    let context = try? JSONDecoder().decode(SSHContext.self, from: file)
    return context?.managers.isEmpty == false ? context : nil
  }

  package func keep(_ context: SSHContext, as name: String) throws { try keep(try PrivateFile.json(context), as: name) }
}
