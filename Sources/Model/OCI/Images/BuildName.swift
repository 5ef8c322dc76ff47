import ClusterModel

/// The name under which a service runs an image that Warren built: `localhost/PROJECT-SERVICE:ID.MARK`.
///
/// `ID` is the start of the image's id, so a new image changes the service's spec. `MARK` stands for the service's
/// `image` key at the time of the build, so a build is not used after that key has changed. Names from before 0.7.0 have
/// no mark.
package struct BuildName: Hashable, Sendable, CustomStringConvertible {
  package let repository: String
  package let id: String
  package let mark: String?

  /// - Parameter image: the service's `image` key, or its repository if it has none.
  package init(repository: String, id: String, for image: String) {
    self.repository = repository
    self.id = String(id.trimmingPrefix("sha256:").prefix(12))
    mark = Self.mark(of: image)
  }

  /// Parses a name. It ignores a suffix such as `-2`, which an image gets when it is built again after another one.
  package init?(_ reference: String) {
    guard reference.hasPrefix("localhost/"), !reference.contains("@"), let colon = reference.lastIndex(of: ":") else {
      return nil
    }
    let parts = reference[colon...].dropFirst().prefix { $0 != "-" }.split(separator: ".", maxSplits: 1)
    repository = String(reference[..<colon])
    id = String(parts.first ?? "")
    mark = parts.dropFirst().first.map(String.init)
  }

  /// - Parameter name: `PROJECT-SERVICE`, which is the name that Compose gives a build without an `image` key.
  package static func repository(for name: String) -> String {
    "localhost/" + name.lowercased().split { !$0.isLetter && !$0.isNumber }.joined(separator: "-")
  }

  package var description: String { "\(repository):\(id)" + (mark.map { ".\($0)" } ?? "") }

  /// Whether a service with this build repository and `image` key may run the build.
  package func serves(_ image: String, in repository: String) -> Bool {
    self.repository == repository && (mark == nil || isMarked(for: image))
  }

  package func isMarked(for image: String) -> Bool { mark == Self.mark(of: image) }

  private static func mark(of image: String) -> String {
    String(((try? ImageReference(image).description) ?? image).stableHash, radix: 36)
  }
}
