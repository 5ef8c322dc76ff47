import ArgumentParser
import ClusterModel

/// `registry logout`, except that it succeeds without a login, as scripts expect of Docker.
struct DockerLogout: AsyncParsableCommand {
  static let configuration = RegistryLogout.configuration

  @OptionGroup var logout: RegistryLogout

  func run() async throws { _ = try await unlessMissing { try await logout.run() } }
}
