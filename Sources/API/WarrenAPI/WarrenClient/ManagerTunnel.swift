/// Forwards a local unix socket to a remote manager. Errors describe the tunnel, because the socket's path means
/// nothing to the user.
package protocol ManagerTunnel: Sendable {
  /// The manager that answered last, as the user wrote it.
  var managerName: String { get }
  /// The reason why the last attempt reached no manager, and what to do about it.
  var failure: String? { get }
}
