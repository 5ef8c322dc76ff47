/// A service's `build` section, converted to command-line options that docker, podman and buildah all accept:
/// https://github.com/compose-spec/compose-spec/blob/main/build.md
package struct ImageBuild: Sendable {
  /// The image's name without a tag. Each build is tagged with its image id, so a new image changes the service's spec.
  package internal(set) var repository = ""
  /// The name that Compose gives the image if the service has no `image` key.
  package internal(set) var defaultName = ""
  /// The build context: an absolute path or a URL.
  package private(set) var context: String
  package internal(set) var arguments: [String] = []
  /// The `--build-arg` values. They may be secret, so they are kept out of the command line in `arguments`.
  package private(set) var variables: [String: String] = [:]
  package private(set) var inlineDockerfile: String?
  /// The unsupported keys. Without them, the builder would make another image than the file describes.
  package private(set) var droppedKeys: [String] = []

  package init(repository: String, context: String) {
    self.repository = repository
    self.context = context
  }

  /// The paths that the build reads: its context, and a Dockerfile that the file names.
  package var paths: [String] { [context] + arguments.compactMap(Self.dockerfile) }

  /// Makes the build read each of `paths` at another place.
  package mutating func relocate(to place: (String) -> String) {
    context = place(context)
    arguments = arguments.map { argument in Self.dockerfile(in: argument).map { "--file=\(place($0))" } ?? argument }
  }

  private static func dockerfile(in argument: String) -> String? {
    argument.hasPrefix("--file=") ? String(argument.dropFirst("--file=".count)) : nil
  }

  init(_ value: DocumentValue, _ reading: ComposeReading) throws {
    let value = try ComposeMerge.longForm(of: value, "build")
    let given = try value.field("context") ?? value.replaced(by: .text("."))
    let isRemote = try given.text().contains("://") || given.text().hasPrefix("git@")
    context = try isRemote ? given.text() : reading.reader.absolute(given.path())
    for field in try value.fields() {
      switch field.key {
      case "dockerfile":
        let file = try field.value.text()
        arguments.append("--file=\(isRemote || file.hasPrefix("/") ? file : "\(context)/\(file)")")
      case "dockerfile_inline": inlineDockerfile = try field.value.text()
      case "args":
        let values = try ComposeEnvironment.variables(try field.value.pairs(), field.value.scope)
        variables = Dictionary(values.map(\.keyAndValue)) { $1 }
      case "labels":
        arguments += try field.value.pairs().filter { !$0.key.isEmpty }.map { "--label=\($0.key)=\($0.value ?? "")" }
      case "target", "network", "shm_size":
        arguments.append("--\(field.key.replacing("_", with: "-"))=\(try field.value.text())")
      case "no_cache", "pull":
        if try field.value.flag() { arguments.append("--" + field.key.replacing("_", with: "-")) }
      case "context", "cache_from", "cache_to", "isolation", "provenance", "sbom": break
      case "tags": reading.warn(field.value, "has no effect: other services use this build by its service's image")
      case "platforms":
        reading.warn(field.value, "has no effect: the image is built for the service's platform, or this machine's")
      case "additional_contexts", "secrets", "ssh", "extra_hosts", "entitlements", "privileged", "ulimits",
        "no_cache_filter":
        droppedKeys.append(field.key)
        reading.leaveOut(field, "build the image yourself, load it with 'warren image load', and name it with image")
      default:
        throw DocumentError.unknown(
          field,
          [
            "context", "dockerfile", "dockerfile_inline", "args", "labels", "target", "network", "shm_size", "no_cache",
            "pull",
          ])
      }
    }
  }
}
