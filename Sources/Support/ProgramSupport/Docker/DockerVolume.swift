import FoundationEssentials

/// A volume of Docker on this machine, as `docker volume inspect` prints it.
package struct DockerVolume: Decodable, Sendable {
  enum CodingKeys: String, CodingKey {
    case name = "Name", driver = "Driver", mountpoint = "Mountpoint", labels = "Labels", options = "Options"
  }

  package var name: String
  package var driver = "local"
  /// The data's directory. A volume with options keeps its data at its `device` option instead.
  package var mountpoint: String
  package var labels: [String: String]?
  package var options: [String: String]?

  package init(name: String, mountpoint: String) {
    self.name = name
    self.mountpoint = mountpoint
  }

  /// Whether the volume may hold data. Also true if this user cannot read the directory.
  package var mayHaveData: Bool {
    if driver != "local" { return true }
    return options?.isEmpty != false
      && (try? FileManager.default.contentsOfDirectory(atPath: mountpoint))?.isEmpty != true
  }
}
