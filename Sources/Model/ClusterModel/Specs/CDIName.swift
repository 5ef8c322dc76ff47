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

  /// The devices that a request for GPUs stands for, as Docker chooses them.
  /// - Parameters:
  ///   - ids: indexes, UUIDs or whole CDI names. They take precedence.
  ///   - count: nil for all GPUs.
  package static func gpus(ids: [String], count: Int?) -> [String] {
    let names = ids.isEmpty ? count.map { (0..<min($0, mostGPUs)).map(String.init) } ?? ["all"] : ids
    return names.map { $0.contains("=") ? $0 : gpuPrefix + $0 }
  }

  package static let gpuPrefix = "nvidia.com/gpu="
}
