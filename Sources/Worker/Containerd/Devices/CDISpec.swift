import OCI

/// A Container Device Interface (CDI) file, as written by a device vendor's tool. containerd applies these files only
/// for Kubernetes, so Warren applies them itself.
///
/// https://github.com/cncf-tags/container-device-interface/blob/main/SPEC.md
struct CDISpec: Decodable, Sendable {
  struct Device: Decodable {
    var name: String
    var containerEdits: Edits?
  }

  struct Edits: Decodable {
    var env: [String]?
    var deviceNodes: [DeviceNode]?
    var mounts: [Mount]?
    var hooks: [Hook]?
    var additionalGids: [UInt32]?
    var intelRdt: Unsupported?
    var netDevices: [Unsupported]?
  }

  struct Unsupported: Decodable {}

  /// A device file to create in the container. Missing fields are taken from the node's own device file.
  struct DeviceNode: Decodable {
    var path: String
    var hostPath: String?
    var type: String?
    var major: Int64?
    var minor: Int64?
    var fileMode: UInt32?
    var permissions: String?
    var uid: UInt32?
    var gid: UInt32?

    var source: String { hostPath.flatMap { $0.isEmpty ? nil : $0 } ?? path }
  }

  struct Mount: Decodable {
    var hostPath: String
    var containerPath: String
    var type: String?
    var options: [String]?
  }

  struct Hook: Decodable {
    enum Stage: String, Decodable {
      case prestart, createRuntime, createContainer, startContainer, poststart, poststop
    }

    private enum CodingKeys: CodingKey { case hookName }

    let stage: Stage
    let command: RuntimeSpec.Hook

    init(from decoder: any Decoder) throws {
      stage = try decoder.container(keyedBy: CodingKeys.self).decode(Stage.self, forKey: .hookName)
      command = try RuntimeSpec.Hook(from: decoder)
    }
  }

  var cdiVersion: String
  /// `VENDOR/CLASS`.
  var kind: String
  var devices: [Device]
  /// Edits for any container that uses a device from this file. They apply once, however many devices it uses.
  var containerEdits: Edits?
}
