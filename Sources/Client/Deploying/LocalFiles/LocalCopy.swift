import ClusterModel
import Foundation
import Manifests
import WarrenProto

/// A volume that holds a copy of local files. Each `Part` is a path within the volume that a service mounts.
struct LocalCopy {
  struct Part {
    let path: RelativePath
    /// The part's path within the volume; empty if the part is the whole volume.
    let subpath: String
    let useLocal: Bool
    let hasContent: Bool
  }

  var volume: Warren_V1_Volume
  /// One part for each subpath, sorted by subpath.
  let parts: [Part]
  let hidden: HiddenPaths
  /// Whether this volume takes the place of a host directory that the service mounted before, because of `--use-local`.
  var replacesDirectory = false

  /// Returns the volumes in which the deploy keeps copies of local paths, even if this machine has no files for them.
  static func all(in plan: ApplyPlan) -> [LocalCopy] {
    let paths = Dictionary(plan.paths.map { ([$0.serviceName.lowercased(), $0.mount.target], $0) }) { $1 }
    let resolved = plan.preview.resolvedPaths.filter(\.volume.path.isEmpty)
    let containers = plan.specs.map(\.task.container)
    return Dictionary(grouping: resolved, by: \.volume.name).sorted(on: \.key).map { name, uses in
      var parts: [String: Part] = [:]
      for use in uses where parts[use.subpath] == nil {
        guard let path = paths[[use.serviceName.lowercased(), use.target]],
          let mount = plan.request.intent.services[path.service]
            .relativeMounts.first(where: { $0.target == use.target })
        else { continue }
        parts[use.subpath] = Part(
          path: path, subpath: use.subpath, useLocal: mount.useLocal, hasContent: mount.hasContent_p)
      }
      return LocalCopy(
        volume: uses[0].volume, parts: parts.values.sorted(on: \.subpath),
        hidden: HiddenPaths(of: name, in: containers))
    }
  }

  /// The mounted paths that have local files, except those nested inside another mounted path.
  var roots: [Part] {
    let subpaths = Set(parts.map { $0.subpath.split(separator: "/") })
    return parts.filter { part in
      let names = part.subpath.split(separator: "/")
      return part.hasContent && !names.indices.contains { subpaths.contains(Array(names[..<$0])) }
    }
  }

  /// The mounted paths whose local files must overwrite the cluster's files, because of `--use-local`.
  var forcedParts: [Part] { parts.filter { $0.useLocal && $0.hasContent } }

  func tree(of root: Part) -> LocalTree { LocalTree(root.path.mount.source, hiding: Set(leftOut(of: root).keys)) }

  /// Checks the local files before their first upload. Throws a `DocumentError` if they are too large or unreadable.
  func checkFirstCopy() throws {
    for root in roots {
      guard let problem = tree(of: root).problem else { continue }
      throw root.path.remark("cannot be copied to volume \(volume.name); \(explain(problem))")
    }
  }

  /// Explains why the files cannot be sent, and what to do about it.
  func explain(_ problem: LocalTree.Problem) -> String {
    let limit: String
    switch problem {
    case .unreadable(let path):
      return "\(path) cannot be read; make it readable, or hide its directory behind an anonymous volume"
    case .tooManyBytes: limit = ByteCount.text(Int64(LocalTree.mostBytes))
    case .tooManyItems: limit = "\(LocalTree.mostItems) files"
    }
    let text =
      "it is too large to send (over \(limit)); "
      + "move away what no service needs, or hide such a directory behind an anonymous volume"
    // Suggest `volume import` only where it works: an imported volume cannot take the place of a host directory.
    if roots.isEmpty || replacesDirectory { return text }
    guard volume.hasData_p else { return "\(text); or import it first: \(importCommand)" }
    return "\(text); or replace the whole volume, which restarts its tasks and moves all that they wrote to the trash: "
      + "\(importCommand) --replace"
  }

  /// The directory on this machine that corresponds to the volume's root.
  var directory: String {
    guard let first = roots.first else { return "/" }
    let depth = first.subpath.split(separator: "/").count
    return "/" + first.path.mount.source.split(separator: "/").dropLast(depth).joined(separator: "/")
  }

  /// Returns tar's arguments for packing the local files into `archive` (`-` for standard output) for the first upload.
  func tarArguments(writingTo archive: String) -> [String] {
    let members = roots.map { $0.path.isFile ? $0.subpath : $0.subpath.isEmpty ? "." : "\($0.subpath)/." }
    var arguments = ["-C", directory, "-cf", archive] + (roots.allSatisfy(\.path.isFile) ? ["--dereference"] : [])
    for (root, member) in zip(roots, members) {
      for (path, isDirectory) in leftOut(of: root).sorted(on: \.key) {
        let literal = (member + path).map { #"*?[\"#.contains($0) ? "\\\($0)" : "\($0)" }.joined()
        arguments.append("--exclude=\(literal)\(isDirectory ? "/*" : "")")
      }
    }
    return arguments + ["--"] + members
  }

  /// A shell command that the user can run to upload the local files with `volume import`, which has no size limit.
  var importCommand: String {
    let arguments = tarArguments(writingTo: "-").map(\.shellWord).joined(separator: " ")
    return "tar \(arguments) | warren volume import \(volume.name) -"
  }

  /// Returns the local paths below `root` to exclude from the upload because other mounts cover them. The value is true
  /// for a directory, which is uploaded empty as a mount point. A covered file in a read-only mount is not excluded,
  /// because the runtime could not create that mount point itself.
  private func leftOut(of root: Part) -> [String: Bool] {
    let top = root.subpath.isEmpty ? "" : "/\(root.subpath)"
    var paths: [String: Bool] = [:]
    for path in hidden.all where path.hasPrefix(top + "/") {
      let below = String(path.dropFirst(top.count))
      var status = stat()
      guard lstat(root.path.mount.source + below, &status) == 0 else { continue }
      if status.st_mode & S_IFMT == S_IFDIR { paths[below] = true }
      if status.st_mode & S_IFMT == S_IFREG, !hidden.readOnly.contains(path) { paths[below] = false }
    }
    return paths
  }
}
