import Glibc

/// Freezes and thaws one container through its cgroup (v1 or v2).
///
/// containerd's pause is not used, because only containerd can undo it, and containerd may be down when a thaw is due.
struct CgroupFreezer: Sendable {
  enum State {
    case running, frozen, missing
  }

  let controlFile: String
  let directory: String
  private let isUnified: Bool

  var thawWord: String { isUnified ? "0" : "THAWED" }

  init(of id: String, in cgroups: ContainerCgroups) {
    isUnified = access("\(cgroups.root)/cgroup.controllers", F_OK) == 0
    directory = "\(cgroups.root)\(isUnified ? "" : "/freezer")/\(cgroups.namespace)/\(id)"
    controlFile = "\(directory)/\(isUnified ? "cgroup.freeze" : "freezer.state")"
  }

  var state: State {
    let lines = kernelText(isUnified ? "\(directory)/cgroup.events" : controlFile).split(separator: "\n")
    if lines.contains(isUnified ? "frozen 1" : "FROZEN") { return .frozen }
    return access(controlFile, F_OK) == 0 ? .running : .missing
  }

  /// Requests a freeze, which takes effect asynchronously; see `state`.
  func freeze() { set(isUnified ? "1" : "FROZEN") }
  func thaw() { set(thawWord) }

  private func set(_ word: String) {
    let descriptor = open(controlFile, O_WRONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return }
    _ = write(descriptor, word, word.utf8.count)
    close(descriptor)
  }
}
