/// An image's default settings for containers, and the digests of its unpacked layers.
/// https://github.com/opencontainers/image-spec/blob/main/config.md
///
/// The document's `config` object is flattened into this type; absent and `null` lists read as empty.
package struct ImageConfig: Hashable, Sendable {
  package var platform: Platform
  /// The creation time in RFC 3339, as the image wrote it.
  package var created: String?

  /// The environment as `NAME=value`, in order.
  package var env: [String] = []
  package var entrypoint: [String] = []
  package var command: [String] = []
  /// The user as `user`, `uid`, `user:group` or `uid:gid`; empty means root.
  package var user = ""
  package var workingDirectory = ""
  /// A name or number such as `SIGQUIT`; nil means SIGTERM.
  package var stopSignal: String?
  /// The exposed ports, such as `80/tcp`, sorted.
  package var exposedPorts: [String] = []
  /// The paths of the image's `VOLUME` instructions, sorted.
  package var volumes: [String] = []
  package var labels: [String: String] = [:]
  package var healthcheck: ImageHealthcheck?

  /// The digest of each layer's uncompressed tar, lowest layer first.
  package var diffIDs: [Digest] = []

  package init(platform: Platform) { self.platform = platform }
}

extension ImageConfig: Decodable {
  /// The empty value in a JSON object that serves as a set, such as `{"80/tcp": {}}`.
  private struct Empty: Decodable {}

  private struct RootFS: Decodable {
    var type: String
    var diff_ids: [Digest]?
  }

  private struct Execution: Decodable {
    var User: String?
    var ExposedPorts: [String: Empty]?
    var Env: [String]?
    var Entrypoint: [String]?
    var Cmd: [String]?
    var Volumes: [String: Empty]?
    var WorkingDir: String?
    var Labels: [String: String]?
    var StopSignal: String?
    var Healthcheck: ImageHealthcheck?
    var Shell: [String]?
  }

  private enum CodingKeys: String, CodingKey { case created, config, rootfs }

  package init(from decoder: any Decoder) throws {
    let container = try decoder.container(keyedBy: CodingKeys.self)
    self.init(platform: try Platform(from: decoder))
    created = try container.decodeIfPresent(String.self, forKey: .created)
    diffIDs = try container.decodeIfPresent(RootFS.self, forKey: .rootfs)?.diff_ids ?? []
    guard let execution = try container.decodeIfPresent(Execution.self, forKey: .config) else { return }
    env = execution.Env ?? []
    entrypoint = execution.Entrypoint ?? []
    command = execution.Cmd ?? []
    user = execution.User ?? ""
    workingDirectory = execution.WorkingDir ?? ""
    stopSignal = execution.StopSignal.flatMap { $0.isEmpty ? nil : $0 }
    exposedPorts = (execution.ExposedPorts ?? [:]).keys.sorted()
    volumes = (execution.Volumes ?? [:]).keys.sorted()
    labels = execution.Labels ?? [:]
    healthcheck = execution.Healthcheck
    // Only the health check uses the image's `Shell`, so insert the shell into the check here instead of storing it.
    if let shell = execution.Shell, !shell.isEmpty, let test = healthcheck?.test, test.first == "CMD-SHELL" {
      healthcheck?.test = ["CMD"] + shell + Array(test.dropFirst())
    }
  }
}
