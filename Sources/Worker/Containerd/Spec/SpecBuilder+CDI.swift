import ClusterModel
import OCI

extension SpecBuilder {
  /// Applies CDI edits. As in Docker, they come last, and replace the container's own variables, devices and mounts.
  func apply(_ edits: CDISpec.Edits, to spec: inout RuntimeSpec) throws(WarrenError) {
    spec.process.env = spec.process.env.merged(with: edits.env ?? [])
    for node in edits.deviceNodes ?? [] {
      let device = try device(for: node, user: spec.process.user)
      spec.linux.devices = (spec.linux.devices ?? []).filter { $0.path != device.path } + [device]
      let access = node.permissions ?? ""
      guard device.type != "p", access != "none" else { continue }
      spec.linux.resources.devices?.append(
        .init(
          allow: true, type: device.type, major: device.major, minor: device.minor,
          access: access.isEmpty ? "rwm" : access))
    }
    for mount in edits.mounts ?? [] {
      spec.mounts.removeAll { $0.destination == mount.containerPath }
      spec.mounts.append(
        .init(mount.containerPath, type: mount.type ?? "", source: mount.hostPath, options: mount.options ?? []))
    }
    spec.mounts = Self.parentsFirst(spec.mounts)
    for hook in edits.hooks ?? [] {
      spec.hooks = (spec.hooks ?? [:]).merging([hook.stage.rawValue: [hook.command]], uniquingKeysWith: +)
    }
    // The CDI specification says to ignore group id 0.
    for group in edits.additionalGids ?? [] where group != 0 {
      spec.process.user.additionalGids = ((spec.process.user.additionalGids ?? []) + [group]).distinct(by: \.self)
    }
  }

  private func device(for node: CDISpec.DeviceNode, user: RuntimeSpec.User) throws(WarrenError) -> RuntimeSpec.Device {
    let host = facts.devices[node.source]?.first { $0.path == node.source }
    let hasNumbers = node.major ?? 0 != 0 || node.type == "p"
    guard let type = node.type ?? host?.type, hasNumbers || host?.type == type else {
      throw WarrenError(
        .failedPrecondition,
        "there is no device \(node.source) on this node, although its CDI file names it; "
          + "load its driver, or have the vendor's tool write the file again")
    }
    return RuntimeSpec.Device(
      path: node.path, type: type, major: (hasNumbers ? node.major : host?.major) ?? 0,
      minor: (hasNumbers ? node.minor : host?.minor) ?? 0, fileMode: node.fileMode ?? host?.fileMode,
      uid: node.uid ?? user.uid, gid: node.gid ?? user.gid)
  }
}
