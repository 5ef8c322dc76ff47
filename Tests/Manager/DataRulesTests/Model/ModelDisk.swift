import ClusterModel

/// The number that the first writer of a directory leaves in it. A copy of the directory has the same one.
typealias Marker = Int

/// A machine's file systems, with the volumes, trash and notes of paths that `VolumeStorage` keeps on them.
struct ModelDisk {
  static let volumesRoot = "/volumes"

  private(set) var directories: Set<String> = []
  var markers: [String: Marker] = [:]
  /// The records beside the volumes' directories, oldest first. One with `deletedAt` is in the trash.
  var copies: [VolumeCopy] = []
  var notes: [VolumeCopy] = []
  /// The mount point whose file system is not mounted.
  private(set) var unmounted: String?
  private(set) var hiddenMarkers: [String: Marker] = [:]
  private var hiddenDirectories: Set<String> = []
  private var hiddenCopies: [VolumeCopy] = []
  /// The data ids of the noted paths below the unmounted mount point.
  private var hiddenNotes: Set<String> = []

  static func directory(of dataID: String) -> String { "\(volumesRoot)/\(dataID)" }

  func copy(_ dataID: String) -> VolumeCopy? { copies.first { $0.dataID == dataID } }
  func copy(holding directory: String) -> VolumeCopy? {
    (copies + hiddenCopies).first { directory.isWithin(Self.directory(of: $0.dataID)) }
  }

  func markers(in directory: String) -> [Marker] { markers.filter { $0.key.isWithin(directory) }.values.sorted() }

  func state(of path: String) -> NodeData.PathState {
    if markers[path] != nil || directories.contains(where: { $0.hasPrefix(path + "/") }) { return .hasContent }
    return directories.contains(path) ? .empty : .missing
  }

  /// Whether the path is missing, or is only an empty directory that a reader has made below an unmounted mount point.
  func isMissing(_ path: String, notedAs dataID: String?) -> Bool {
    state(of: path) == .missing || state(of: path) == .empty && hiddenNotes.contains(dataID ?? "")
  }

  func survey(_ paths: Set<String>) -> NodeData {
    var data = NodeData()
    data.copies = copies.map { copy in
      var copy = copy
      copy.isEmpty = state(of: Self.directory(of: copy.dataID)) != .hasContent
      return copy
    }
    data.copies += notes
    for path in paths {
      data.paths[path] = isMissing(path, notedAs: notes.last { $0.path == path }?.dataID) ? .missing : state(of: path)
    }
    return data
  }

  mutating func make(_ directory: String, marker: Marker? = nil) {
    directories.insert(directory)
    if let marker { markers[directory] = marker }
  }

  /// Changes the record of a volume, and makes its directory if there is none.
  mutating func update(_ dataID: String, _ change: (inout VolumeCopy) -> Void) {
    if copy(dataID) == nil { copies.append(VolumeCopy(dataID: dataID, name: "")) }
    make(Self.directory(of: dataID))
    for index in copies.indices where copies[index].dataID == dataID { change(&copies[index]) }
  }

  mutating func note(_ binding: VolumeBinding) {
    var note = VolumeCopy(dataID: binding.dataID, name: binding.name)
    note.path = binding.options.boundPath ?? binding.path
    note.notes = (notes.first { $0.dataID == binding.dataID }?.notes ?? []).adding(binding.note)
    note.usedAt = [notes.first { $0.dataID == binding.dataID }?.usedAt, binding.boundAt].compactMap(\.self).max()
    notes = notes.filter { $0.dataID != binding.dataID } + [note]
  }

  mutating func dispose(of location: DataLocation) {
    guard var record = location.trashed else {
      remove(Self.directory(of: location.dataID))
      copies.removeAll { $0.dataID == location.dataID }
      return notes.removeAll { $0.dataID == location.dataID }
    }
    guard let old = copy(location.dataID), old.deletedAt == nil else { return }
    record.usedAt = [record.usedAt, old.usedAt].compactMap(\.self).max()
    update(location.dataID) { $0 = record }
  }

  mutating func remove(_ directory: String) {
    directories = directories.filter { !$0.isWithin(directory) }
    markers = markers.filter { !$0.key.isWithin(directory) }
  }

  mutating func unmount(_ point: String) {
    unmounted = point
    hiddenNotes = Set(notes.filter { $0.path.isWithin(point) }.map(\.dataID))
    hiddenDirectories = directories.filter { $0.isWithin(point) }
    hiddenMarkers = markers.filter { $0.key.isWithin(point) }
    remove(point)
    if point == Self.volumesRoot { swap(&copies, &hiddenCopies) }
  }

  /// Mounts the file system again. Files written meanwhile are kept, unless it has the same directory.
  /// - Returns: the markers that the file system now hides.
  mutating func mount() -> [Marker] {
    let covered = hiddenMarkers.keys.compactMap { markers[$0] }
    markers.merge(hiddenMarkers) { _, hidden in hidden }
    directories.formUnion(hiddenDirectories)
    copies = hiddenCopies + copies.filter { new in !hiddenCopies.contains { $0.dataID == new.dataID } }
    unmounted = nil
    hiddenNotes = []
    hiddenMarkers = [:]
    hiddenDirectories = []
    hiddenCopies = []
    return covered
  }
}
