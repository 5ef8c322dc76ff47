package import ClusterModel

/// Docker's request for devices: `--gpus`, or an item of Compose's `gpus` or `reservations.devices`.
///
/// https://github.com/compose-spec/compose-spec/blob/main/deploy.md#devices
struct DeviceRequest {
  static let drivers = ["", "nvidia", "nvidia.cdi", "nvidia.runtime-hook", "amd", "cdi"]
  /// The capabilities that make Docker choose the NVIDIA driver when the request names no driver.
  static let gpuCapabilities = ["gpu", "nvidia", "compute", "compat32", "graphics", "utility", "video", "display"]

  var driver = ""
  /// The number of devices, or `all`.
  var count: String?
  var ids: [String] = []

  /// Reads `all`, `2`, `device=0` or `"device=0,1",driver=nvidia`.
  static func parse(_ text: String) throws -> [String] {
    var request = DeviceRequest()
    var key = "count"
    // A field without `=` adds a value to the previous key, so `device=0,1` works without Docker's extra quotes.
    for field in text.filter({ $0 != "\"" }).fields(separator: ",").map(String.init) {
      var value = field
      if field.contains("="), !CDIName.isValid(field) { (key, value) = field.keyAndValue }
      switch key {
      case "count" where request.count == nil: request.count = value
      case "device": request.ids.append(value)
      case "driver" where drivers.contains(value): request.driver = value
      // Capabilities are ignored, because a CDI device comes with all of its driver's libraries.
      case "capabilities": break
      default: throw ValueError("'\(text)' is not a request for GPUs; use all, a number, or device=0,1")
      }
    }
    if request.ids.isEmpty { request.count = request.count ?? "1" }
    return try request.names()
  }

  /// The CDI names that the request stands for.
  func names() throws -> [String] {
    if count != nil, !ids.isEmpty { throw ValueError("both a count and device ids are given; leave one out") }
    if driver == "cdi", ids.isEmpty { throw ValueError("the driver cdi needs device ids, such as nvidia.com/gpu=all") }
    var number: Int?
    if let count, !["all", "-1"].contains(count.lowercased()) {
      guard let value = Int(count), (0...CDIName.mostGPUs).contains(value) else {
        throw ValueError("'\(count)' is not a count of GPUs; use all, or 0 to \(CDIName.mostGPUs)")
      }
      number = value
    }
    return try Self.checked(driver == "cdi" ? ids : CDIName.gpus(ids: ids, count: number, driver: driver))
  }

  fileprivate static func checked(_ names: [String]) throws -> [String] {
    guard let bad = names.first(where: { !CDIName.isValid($0) }) else { return names }
    throw ValueError("'\(bad)' is not a CDI name; 'warren node inspect' lists a node's")
  }
}

extension ContainerSpec {
  /// Adds the GPUs of Docker's `--gpus`.
  /// - Parameter nodes: they decide the vendor, unless the request names it.
  package mutating func addGPUs(_ request: String, among nodes: [ClusterNode]) throws {
    var requested = ContainerSpec(image: "")
    requested.devices = try DeviceRequest.parse(request)
    if !request.contains("nvidia") { requested.chooseGPUVendor(among: nodes) }
    devices = (devices + requested.devices).distinct(by: \.self)
  }

  /// Adds the GPUs that `runtime: nvidia` asks for. Call this after the variables and the other devices are set.
  package mutating func addGPUsOfNVIDIARuntime() throws {
    // In Docker, an explicit request for GPUs overrides NVIDIA_VISIBLE_DEVICES.
    if devices.contains(where: { $0.hasPrefix(CDIName.gpuPrefix) }) { return }
    // Default to all GPUs, because images for this runtime set NVIDIA_VISIBLE_DEVICES to `all` themselves.
    devices += try DeviceRequest.checked(CDIName.gpus(visibleWith: env) ?? CDIName.gpus(ids: [], count: nil))
  }
}
