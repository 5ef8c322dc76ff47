import ClusterModel
import OCI

extension SpecBuilder {
  /// A device of the node that the container may use, with its permissions.
  struct GrantedDevice {
    var node: RuntimeSpec.Device
    var access: String
  }

  private static let cpuPeriod: Int64 = 100_000
  /// The kernel's minimum CPU quota, which is 1 ms per period.
  private static let minimumQuota: Int64 = 1000
  /// The cap on the CPU reservation when it is converted to `cpu.weight`, whose maximum is 10,000.
  private static let mostWeightedNanoCPUs: Int64 = 99_000_000_000
  private static let defaultPidsLimit: Int64 = 4096
  private static let defaultOpenFiles: UInt64 = 1_048_576

  func resources(devices: [GrantedDevice]) -> RuntimeSpec.Resources {
    var result = RuntimeSpec.Resources()
    result.devices =
      Self.deviceRules
      + devices.map {
        .init(allow: true, type: $0.node.type, major: $0.node.major, minor: $0.node.minor, access: $0.access)
      }
    result.devices? += options.deviceCgroupRules.compactMap(DeviceCgroupRule.init).map {
      .init(allow: true, type: $0.type, major: $0.major, minor: $0.minor, access: $0.access)
    }
    if options.isPrivileged { result.devices = [.init(allow: true)] }
    if has(.pids) { result.pids = .init(limit: recipe.pidsLimit > 0 ? Int64(recipe.pidsLimit) : Self.defaultPidsLimit) }

    let limit = recipe.limits.memoryBytes > 0 ? recipe.limits.memoryBytes : nil
    let reservation = recipe.reservations.memoryBytes > 0 ? recipe.reservations.memoryBytes : nil
    if has(.memory), limit != nil || reservation != nil {
      // Swap is off by default, so that exceeding the limit causes a reported out-of-memory kill instead of making the
      // machine thrash.
      let swap = limit.map { options.memorySwapBytes < 0 ? -1 : max($0, options.memorySwapBytes) }
      result.memory = .init(limit: limit, reservation: reservation, swap: has(.swap) ? swap : nil)
    }

    var cpu = RuntimeSpec.CPU()
    if has(.cpuQuota), recipe.limits.nanoCPUs > 0 {
      cpu.quota = max(Self.minimumQuota, Self.scaled(recipe.limits.nanoCPUs, by: Self.cpuPeriod))
      cpu.period = UInt64(Self.cpuPeriod)
    }
    // Each reserved core adds 100% to the default CPU weight, so a reservation never lowers a container's weight.
    let reserved = has(.cpuWeight) ? min(recipe.reservations.nanoCPUs, Self.mostWeightedNanoCPUs) : 0
    let shares = has(.cpuWeight) ? options.cpuShares : 0
    if shares > 0, facts.cgroupV2 {
      result.unified = ["cpu.weight": "\(min(max(shares * 100 / 1024, 1), 10_000))"]
    } else if shares > 0 {
      cpu.shares = UInt64(shares)
    } else if reserved > 0, facts.cgroupV2 {
      // Set the weight directly, because runtimes convert shares to a weight differently from version to version.
      result.unified = ["cpu.weight": "\(100 + Self.scaled(reserved, by: 100))"]
    } else if reserved > 0 {
      cpu.shares = UInt64(1024 + Self.scaled(reserved, by: 1024))
    }
    if cpu != .init() { result.cpu = cpu }
    return result
  }

  private func has(_ control: ResourceControl) -> Bool { !facts.missingControls.contains(control) }

  private static func scaled(_ nanoCPUs: Int64, by factor: Int64) -> Int64 {
    let (product, overflow) = nanoCPUs.multipliedReportingOverflow(by: factor)
    return overflow ? .max : product / 1_000_000_000
  }

  /// The service's ulimits, plus a high default for open files. Each is capped at what containerd is allowed to set.
  func resourceLimits() throws(WarrenError) -> [RuntimeSpec.ResourceLimit] {
    var wanted = ["RLIMIT_NOFILE": (soft: Self.defaultOpenFiles, hard: Self.defaultOpenFiles)]
    for limit in recipe.spec.ulimits {
      let type = "RLIMIT_" + limit.name.uppercased()
      guard facts.hardLimits[type] != nil else {
        throw WarrenError(
          .invalidArgument, "unknown ulimit \(limit.name); setrlimit(2) lists them, such as nofile or nproc")
      }
      guard limit.soft <= limit.hard else {
        throw WarrenError(
          .invalidArgument,
          "ulimit \(limit.name): the soft limit \(limit.soft) is above the hard limit \(limit.hard); lower it")
      }
      wanted[type] = (limit.soft, limit.hard)
    }
    return wanted.sorted(on: \.key).map { type, limit in
      let most = facts.hardLimits[type] ?? .max
      return .init(type: type, hard: min(limit.hard, most), soft: min(limit.soft, most))
    }
  }

  /// - Throws: `WarrenError(.invalidArgument)` if a device is not given as `HOST[:CONTAINER[:rwm]]`, or does not exist
  ///   on this node.
  func devices() throws(WarrenError) -> [GrantedDevice] {
    var result: [GrantedDevice] = []
    for text in recipe.spec.devices where !CDIName.isValid(text) {
      let mapping = try DeviceMapping(text)
      guard let found = facts.devices[mapping.host], !found.isEmpty else {
        if recipe.spec.isOptional(device: text) { continue }
        throw WarrenError(
          .failedPrecondition,
          "there is no device \(mapping.host) on this node; check the path, or place the service elsewhere")
      }
      for var device in found {
        device.path = mapping.container + device.path.dropFirst(mapping.host.count)
        result.append(GrantedDevice(node: device, access: mapping.access))
      }
    }
    return result
      + facts.allDevices.filter { device in !result.contains { $0.node.path == device.path } }.map {
        GrantedDevice(node: $0, access: "rwm")
      }
  }

  private static let deviceRules: [RuntimeSpec.DeviceRule] =
    [.init(allow: false)]
    + [(1, 3), (1, 5), (1, 7), (1, 8), (1, 9), (5, 0), (5, 1), (5, 2)].map {
      .init(allow: true, type: "c", major: $0, minor: $1)
    }
    + [
      .init(allow: true, type: "c", major: 136), .init(allow: true, type: "c", access: "m"),
      .init(allow: true, type: "b", access: "m"),
    ]
}
