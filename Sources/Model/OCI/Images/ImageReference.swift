/// The full name of an image, normalised as Docker does: `nginx` is `docker.io/library/nginx:latest`.
///
/// Grammar and limits: https://pkg.go.dev/github.com/distribution/reference
package struct ImageReference: Hashable, Sendable, CustomStringConvertible {
  /// The registry, `host` or `host:port`, as written; `docker.io` where none was written.
  package let registry: String
  /// The path below the registry: `library/nginx`.
  package let repository: String
  /// The tag: `latest` if neither a tag nor a digest was written, and nil if only a digest was.
  package let tag: String?
  package let digest: Digest?

  package static let defaultRegistry = "docker.io"
  package static let defaultTag = "latest"

  /// - Throws: `OCIError` that quotes the text and says which part is wrong.
  package init(_ text: String) throws(OCIError) {
    var parser = ImageReferenceParser(text)
    (registry, repository, tag, digest) = try parser.parse()
  }

  private init(registry: String, repository: String, tag: String?, digest: Digest?) {
    (self.registry, self.repository, self.tag, self.digest) = (registry, repository, tag, digest)
  }

  /// The name without tag or digest: `registry/repository`.
  package var name: String { "\(registry)/\(repository)" }

  /// The key under which the credentials for the image's registry are stored.
  package var loginName: String { Self.loginName(of: registry) }

  /// Normalises a registry's name: lower case, and `docker.io` for each of Docker Hub's names.
  package static func loginName(of registry: String) -> String {
    let host = registry.lowercased()
    return ["index.docker.io", "registry-1.docker.io"].contains(host) ? defaultRegistry : host
  }

  /// The identifier to request from the registry: the digest if the reference has one, and otherwise the tag.
  package var identifier: String { digest?.description ?? tag ?? Self.defaultTag }

  /// The whole normalised reference: the name of the image in containerd.
  package var description: String {
    name + (tag.map { ":" + $0 } ?? "") + (digest.map { "@\($0)" } ?? "")
  }

  /// The names under which a node may store the image: `name:tag@digest` may also be stored as `name:tag`.
  package var storedNames: Set<String> { Set([description] + (tag.map { ["\(name):\($0)"] } ?? [])) }

  /// The same reference, pinned to the content with this digest.
  package func pinned(to digest: Digest) -> ImageReference {
    ImageReference(registry: registry, repository: repository, tag: tag, digest: digest)
  }
}
