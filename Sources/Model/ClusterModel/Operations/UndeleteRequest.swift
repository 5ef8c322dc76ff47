/// The directory to bring back from the trash, and whether it may replace an existing volume.
package struct UndeleteRequest: Hashable, Sendable {
  package var node: NodeID
  package var copy: VolumeCopy
  /// The new name of the volume. If nil, the volume gets the name that it had before.
  package var newName: String?
  package var replaces: Bool
  /// Whether an empty volume with this name exists. An empty volume is replaced silently, even without `replaces`.
  package var replacesEmpty = false

  package init(_ copy: VolumeCopy, on node: NodeID, newName: String, replaces: Bool) {
    self.node = node
    self.copy = copy
    self.newName = newName.isEmpty ? nil : newName
    self.replaces = replaces
  }

  package var name: String { newName ?? copy.name }
}
