import ClusterModel

/// Decides how to pass each build argument to Docker or buildah: in the environment, or on the command line.
///
/// The environment is preferred, because every user of the machine can read a command line. The command line is used
/// for names such as `PATH` or `DOCKER_HOST`, which as variables would change how the builder itself behaves.
struct BuildArguments {
  private(set) var flags: [String] = []
  private(set) var environment: [String: String] = [:]

  private static let settings: Set = [
    "HOME", "PATH", "USER", "LOGNAME", "SHELL", "PWD", "TMP", "TEMP", "TMPDIR", "TERM", "TZ", "LANG", "LANGUAGE", "ENV",
    "BASH_ENV", "IFS", "DEBUG", "NO_COLOR", "GODEBUG", "GOGC", "GOMAXPROCS", "GOMEMLIMIT", "GOTRACEBACK", "GNUPGHOME",
    "HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "ALL_PROXY", "NO_PROXY", "SSH_AUTH_SOCK", "SSH_ASKPASS", "KUBECONFIG",
    "SSL_CERT_FILE", "SSL_CERT_DIR", "CURL_CA_BUNDLE", "SOURCE_DATE_EPOCH", "NOTIFY_SOCKET", "GLIBC_TUNABLES",
    "DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_AUTH_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS",
    "DOCKER_TLS_VERIFY", "DOCKER_API_VERSION", "DOCKER_BUILDKIT", "DOCKER_DEFAULT_PLATFORM", "DOCKER_CONTENT_TRUST",
    "DOCKER_CUSTOM_HEADERS", "CONTAINER_HOST", "CONTAINER_CONNECTION", "CONTAINER_SSHKEY", "REGISTRY_AUTH_FILE",
    "REGISTRIES_CONFIG_PATH", "BUILD_REGISTRY_SOURCES", "STORAGE_DRIVER", "STORAGE_OPTS", "AWS_PROFILE", "GIT_DIR",
    "GIT_WORK_TREE", "GIT_SSH", "GIT_SSH_COMMAND", "GIT_ASKPASS", "GIT_EXEC_PATH", "GIT_SSL_NO_VERIFY", "PYTHONHOME",
    "PYTHONPATH", "OTEL_EXPORTER_OTLP_ENDPOINT",
  ]
  private static let settingPrefixes = [
    "LD_", "LC_", "XDG_", "DBUS_", "BUILDAH_", "BUILDKIT_", "BUILDX_", "PODMAN_", "CONTAINERS_", "_CONTAINERS_",
    "DOCKER_CLI_", "NETAVARK_", "CNI_",
  ]

  /// - Parameter inherited: the environment that the builder inherits from this process.
  /// - Throws: `invalidArgument` if an argument holds a credential, but its name would force it onto the command line.
  init(_ values: [String: String], inherited: [String: String]) throws(WarrenError) {
    for (name, value) in values.sorted(on: \.key) {
      let key = name.uppercased()
      let isCredential = key.contains(/TOKEN|PASS(WORD|WD)|SECRET|_PASS$|_KEY$/)
      let isSetting =
        Self.settings.contains(key) || !isCredential && Self.settingPrefixes.contains(where: key.hasPrefix)
      if !isSetting || inherited[name] == value {
        flags.append("--build-arg=\(name)")
        environment[name] = value
      } else if Self.holdsCredential(key, value) {
        throw WarrenError(
          .invalidArgument,
          "build argument \(name) holds a credential and is also a setting of the builder; "
            + "no service was changed; export \(name) with the same value, or rename the argument")
      } else {
        flags.append("--build-arg=\(name)=\(value)")
      }
    }
  }

  private static func holdsCredential(_ setting: String, _ value: String) -> Bool {
    if ["DOCKER_AUTH_CONFIG", "DOCKER_CUSTOM_HEADERS"].contains(setting) { return !value.isEmpty }
    return setting.hasSuffix("_PROXY") ? value.contains("@") : value.prefixMatch(of: /\w+:\/\/[^\/:]*:[^\/]*@/) != nil
  }
}
