/// The names of devices in the Container Device Interface: `VENDOR/CLASS=NAME`, such as `nvidia.com/gpu=0`.
///
/// https://github.com/cncf-tags/container-device-interface/blob/main/SPEC.md
package enum CDIName {
  package static let mostGPUs = 64

  package static func isValid(_ text: String) -> Bool {
    let (kind, name) = text.keyAndValue
    let parts = kind.fields(separator: "/").map(String.init)
    return text.utf8.count <= 256 && parts.count == 2 && !name.isEmpty && name.firstForbidden(allowing: "._-:") == nil
      && parts.allSatisfy { $0.first?.isLetter == true && $0.firstForbidden(allowing: "._-") == nil }
  }

  /// The CDI devices that a request for GPUs stands for, as Docker chooses them.
  /// - Parameters:
  ///   - ids: indexes, UUIDs or whole CDI names. They take precedence over `count`.
  ///   - count: the number of GPUs; nil for all.
  ///   - driver: Docker's name of the device driver.
  package static func gpus(ids: [String], count: Int?, driver: String = "") -> [String] {
    let names = ids.isEmpty ? count.map { (0..<min($0, mostGPUs)).map(String.init) } ?? ["all"] : ids
    let prefix = driver == "amd" ? amdPrefix : gpuPrefix
    return names.map { $0.contains("=") ? $0 : prefix + $0 }
  }

  /// The GPUs that NVIDIA's runtime gives a container with these variables; nil without `NVIDIA_VISIBLE_DEVICES`.
  package static func gpus(visibleWith variables: [String]) -> [String]? {
    guard let value = variables.map(\.keyAndValue).last(where: { $0.key == "NVIDIA_VISIBLE_DEVICES" })?.value else {
      return nil
    }
    let ids = value.split { $0 == "," || $0 == " " }.map(String.init)
    return ids.isEmpty || ids == ["none"] || ids.contains("void") ? [] : gpus(ids: ids, count: nil)
  }

  package static let gpuPrefix = "nvidia.com/gpu="
  package static let amdPrefix = "amd.com/gpu="
}

extension ContainerSpec {
  /// For a request for GPUs that names no driver: takes AMD's GPUs if the cluster has those and none of NVIDIA's.
  /// Docker does so since 29.3.
  package mutating func chooseGPUVendor(among nodes: some Sequence<ClusterNode>) {
    let present = nodes.flatMap { $0.description.devices?.cdiNames ?? [] }
    let has = { (prefix: String) in present.contains { $0.hasPrefix(prefix) } }
    guard has(CDIName.amdPrefix), !has(CDIName.gpuPrefix) else { return }
    devices = devices.map { $0.replacing(CDIName.gpuPrefix, with: CDIName.amdPrefix) }
  }
}
