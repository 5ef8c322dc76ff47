import ClusterModel

/// Reads the keys that add devices: `devices`, `gpus`, `runtime` and `deploy.resources.reservations.devices`.
extension ComposeService {
  mutating func addDevices(_ value: DocumentValue) throws { add(try value.list().map(Self.device)) }

  mutating func addGPUs(_ value: DocumentValue) throws {
    guard value.isList else {
      takesAnyGPUVendor = true
      return add(try value.text { try DeviceRequest(count: $0).names() })
    }
    for item in try value.list() { try addRequest(item, isForGPUs: true) }
  }

  mutating func addReservedDevices(_ value: DocumentValue) throws {
    for item in try value.list() {
      let capabilities = try item.field("capabilities")?.texts() ?? []
      try addRequest(item, isForGPUs: capabilities.contains(where: DeviceRequest.gpuCapabilities.contains))
    }
  }

  /// Reads `runtime`. Call this after the other keys that add devices.
  mutating func setRuntime(_ value: DocumentValue) throws {
    switch try value.text().lowercased() {
    case "", "runc": break
    case "nvidia":
      do { try spec.task.container.addGPUsOfNVIDIARuntime() } catch let error as ValueError {
        throw value.error("NVIDIA_VISIBLE_DEVICES: \(error.description)")
      }
    default: try reading.leaveOut(value, "containers run with runc; use runc, or nvidia for its GPUs")
    }
  }

  private mutating func addRequest(_ item: DocumentValue, isForGPUs: Bool) throws {
    try item.requireKeys(among: ["driver", "count", "device_ids", "capabilities", "options"])
    let request = try DeviceRequest(
      driver: item.field("driver")?.text() ?? "", count: item.field("count")?.text(),
      ids: item.field("device_ids")?.texts().flatMap { $0.split(separator: ",").map(String.init) } ?? [])
    guard DeviceRequest.drivers.contains(request.driver), isForGPUs || !request.driver.isEmpty else {
      return try reading.leaveOut(item, "use the driver nvidia, amd or cdi, or name the device's files under devices")
    }
    takesAnyGPUVendor = request.driver.isEmpty
    if let options = try item.field("options") { reading.note(options, "has no effect on a CDI device") }
    do { add(try request.names()) } catch let error as ValueError { throw item.error(error.description) }
  }

  private mutating func add(_ devices: [String]) {
    spec.task.container.devices = (spec.task.container.devices + devices).keepingLast(by: DeviceText.containerPath)
  }

  private static func device(_ value: DocumentValue) throws -> String {
    guard value.isMapping else { return try value.text(DeviceText.parse) }
    let source = try value.field("source")?.text() ?? ""
    if CDIName.isValid(source) { return source }
    let parts = [source, try value.field("target")?.text() ?? source, try value.field("permissions")?.text()]
    return try value.replaced(by: .text(parts.compactMap(\.self).joined(separator: ":"))).text(DeviceText.parse)
  }
}
