import ClusterModel
import Manifests
import WarrenProto

/// A volume that holds a copy of paths on this machine, with the mounts that stand for parts of it.
struct LocalCopy {
  struct Part {
    let path: RelativePath
    /// Where in the volume it is; empty for all of it.
    let subpath: String
    let useLocal: Bool
    let hasContent: Bool
  }

  var volume: Warren_V1_Volume
  /// One for each subpath, sorted by it.
  let parts: [Part]

  /// The copies among the plan's resolved paths. Those for which this machine has nothing are included.
  static func all(in plan: ApplyPlan) -> [LocalCopy] {
    let paths = Dictionary(plan.paths.map { ([$0.serviceName.lowercased(), $0.mount.target], $0) }) { $1 }
    let resolved = plan.preview.resolvedPaths.filter(\.volume.path.isEmpty)
    return Dictionary(grouping: resolved, by: \.volume.name).sorted { $0.key < $1.key }.map { _, uses in
      var parts: [String: Part] = [:]
      for use in uses where parts[use.subpath] == nil {
        guard let path = paths[[use.serviceName.lowercased(), use.target]],
          let mount = plan.request.changes[path.service].relativeMounts.first(where: { $0.target == use.target })
        else { continue }
        parts[use.subpath] = Part(
          path: path, subpath: use.subpath, useLocal: mount.useLocal, hasContent: mount.hasContent_p)
      }
      return LocalCopy(volume: uses[0].volume, parts: parts.values.sorted { $0.subpath < $1.subpath })
    }
  }

  /// The parts that have content and are not inside another.
  var roots: [Part] {
    let subpaths = Set(parts.map { $0.subpath.split(separator: "/") })
    return parts.filter { part in
      let names = part.subpath.split(separator: "/")
      return part.hasContent && !names.indices.contains { subpaths.contains(Array(names[..<$0])) }
    }
  }

  /// Nil when this machine has nothing for it.
  /// - Throws: a `DocumentError` when it is too large.
  func firstCopy() throws -> FirstCopy? {
    let roots = roots
    guard let first = roots.first else { return nil }
    let depth = first.subpath.split(separator: "/").count
    let directory = "/" + first.path.mount.source.split(separator: "/").dropLast(depth).joined(separator: "/")
    let members = roots.map { $0.path.isFile ? $0.subpath : $0.subpath.isEmpty ? "." : "\($0.subpath)/." }
    if let large = roots.first(where: { LocalTree($0.path.mount.source).isPartial }) {
      throw large.path.tooLarge(for: volume.name, directory: directory, members: members)
    }
    return FirstCopy(volume: volume.name, directory: directory, members: members)
  }
}
