import OCI

/// Whether a pull may use a blob that this node already has.
///
/// Anyone can write a digest into a manifest, and a registry of their own will confirm any digest. So stored content is
/// reused only for a registry that has sent its bytes. Any other registry has to send them again.
enum ContentOrigin {
  /// The pull's own repository has supplied the blob.
  case repository
  /// Another repository of the same registry has. The registry knows whether the pull's repository has it too.
  case registry
  /// The blob is not stored, or has come from elsewhere.
  case elsewhere

  init(of digest: Digest, for reference: ImageReference, in content: ContentStore) async throws {
    let repository = try await content.info(of: digest)?.labels[Self.labelKey(of: reference)]
    self = repository == nil ? .elsewhere : repository == reference.repository ? .repository : .registry
  }

  /// The label in which containerd records where content came from. It always fits the 4096-byte limit of a label.
  static func labels(of reference: ImageReference) -> [String: String] {
    [labelKey(of: reference): reference.repository]
  }

  private static func labelKey(of reference: ImageReference) -> String {
    "containerd.io/distribution.source.\(reference.registry)"
  }
}
