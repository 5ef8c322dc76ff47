import Glibc

/// The freezer of one container's cgroup, of version 1 or 2.
///
/// containerd's own pause is not used: only containerd could undo it, and it may be down when the limit is reached.
struct CgroupFreezer: Sendable {
  enum State {
    case running, frozen, missing
  }

  let controlFile: String
  private let directory: String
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
