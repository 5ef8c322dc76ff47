package import ClusterModel

/// A value of `docker run --volumes-from`, or an item of Compose's `volumes_from`: `NAME[:ro|:rw]`.
package struct VolumesFrom: Sendable {
  package let name: String
  private let isReadOnly: Bool

  package init(_ text: String) throws(ValueError) {
    // Warren sets no SELinux labels, so z and Z change nothing.
    guard let match = text.wholeMatch(of: /([^:]+)(?::(?:[zZ],)?(ro|rw|z|Z)(?:,[zZ])?)?/) else {
      throw ValueError("'\(text)' is not a source of volumes; use NAME, NAME:ro or NAME:rw")
    }
    name = String(match.1)
    isReadOnly = match.2 == "ro"
  }

  /// Returns the mount that the new container inherits. As in Docker, `rw` cannot make a read-only mount writable, and
  /// the new container never copies its image's files into an empty volume.
  package func shared(_ mount: Mount) -> Mount {
    var mount = mount
    mount.readOnly = mount.readOnly || isReadOnly
    mount.noCopy = mount.kind == .volume
    return mount
  }
}
