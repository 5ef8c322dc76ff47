/// A login for a registry. Its description hides the secret, so that logs never contain it.
package enum RegistryCredential: Hashable, Sendable, CustomStringConvertible {
  case basic(user: String, password: String)
  /// A token to be exchanged for access tokens (`identitytoken` in Docker's configuration).
  case identityToken(String)

  package var description: String { "RegistryCredential(…)" }
}
