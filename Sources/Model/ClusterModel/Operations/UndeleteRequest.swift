/// The directory to bring back from the trash, and whether it may replace an existing volume.
package struct UndeleteRequest: Hashable, Sendable {
  package var node: NodeID
  package var copy: VolumeCopy
  /// Nil keeps the name that the volume had.
  package var newName: String?
  package var replaces: Bool
  /// The existing volume of this name has no files, so it is replaced without an error or a note.
  package var replacesEmpty = false

  package init(_ copy: VolumeCopy, on node: NodeID, newName: String, replaces: Bool) {
    self.node = node
    self.copy = copy
    self.newName = newName.isEmpty ? nil : newName
    self.replaces = replaces
  }

  package var name: String { newName ?? copy.name }
}
