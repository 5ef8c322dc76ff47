import FoundationEssentials

/// A volume of Docker on this machine, as `docker volume inspect` prints it.
package struct DockerVolume: Decodable, Sendable {
  enum CodingKeys: String, CodingKey {
    case name = "Name", driver = "Driver", mountpoint = "Mountpoint", labels = "Labels", options = "Options"
  }

  package var name: String
  package var driver = "local"
  /// The directory that holds the data. For a volume with options, the `device` option names that place instead.
  package var mountpoint: String
  package var labels: [String: String]?
  package var options: [String: String]?

  package init(name: String, mountpoint: String) {
    self.name = name
    self.mountpoint = mountpoint
  }

  /// Whether the volume may hold data: its driver is not `local`, or it has no options and its directory is non-empty
  /// or unreadable.
  package var mayHaveData: Bool {
    if driver != "local" { return true }
    return options?.isEmpty != false
      && (try? FileManager.default.contentsOfDirectory(atPath: mountpoint))?.isEmpty != true
  }
}
