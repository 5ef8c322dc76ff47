/// Reads the output of a build with Buildah or Podman, for what they report in no other way.
struct BuildahLog {
  /// The start of the id of each stage's last image. The earlier images of a stage are its ancestors.
  private(set) var stageImages: [String] = []
  /// The id of the finished image.
  private(set) var image: String?
  /// The registry that refused a base image.
  private(set) var refusingRegistry: String?
  private var isNewStage = true

  mutating func read(_ line: Substring) {
    if line.count == 64, line.allSatisfy(\.isHexDigit) {
      image = String(line)
    } else if line.contains("--> "), let id = line.split(separator: " ").last, id.count > 10,
      id.allSatisfy(\.isHexDigit)
    {
      // The arrow follows the step's output directly if that does not end in a newline.
      if !isNewStage { stageImages.removeLast() }
      stageImages.append(String(id))
      isNewStage = false
    } else if line.hasPrefix("STEP 1/") || line.hasPrefix("[") && line.contains("] STEP 1/") {
      isNewStage = true
    } else if line.hasPrefix("Error"), BuildOutage.isRefusal(line) {
      refusingRegistry = line.firstMatch(of: /docker:\/\/([^\s"]+)/).map { match in
        let host = match.1.prefix { $0 != "/" }
        return match.1.contains("/") && host.contains(/[.:]/) ? String(host) : "docker.io"
      }
    }
  }
}
