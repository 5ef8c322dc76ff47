/// The cluster's certificate authority as the store keeps it.
package struct AuthorityRecord: Hashable, Sendable {
  /// The trusted root certificates, in DER. The first root signs new certificates. The list has a second root only
  /// while the authority is being rotated.
  package var roots: [[UInt8]]
  /// The cross-signed certificates in which the old root vouches for the new one, in DER.
  package var links: [[UInt8]]
  /// The signing key, sealed with a key that is not in the store.
  package var sealedKey: [UInt8]
  package var unknown = UnknownFields()

  package init(roots: [[UInt8]], links: [[UInt8]], sealedKey: [UInt8]) {
    self.roots = roots
    self.links = links
    self.sealedKey = sealedKey
  }
}
