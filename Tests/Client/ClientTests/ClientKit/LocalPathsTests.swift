import ClusterModel
import Foundation
import Testing

@testable import ClientKit
@testable import ManifestTestKit
@testable import Manifests

@Suite struct LocalPathsTests {
  /// Resolves services `a` and `b` with one mount each, in a new project that has `conf/site` and `large/file`.
  private func resolve(_ mounts: String...) async throws -> LocalPaths {
    try await LocalProgram.withTemporaryDirectory { directory in
      for name in ["conf", "large"] {
        try FileManager.default.createDirectory(atPath: "\(directory)/\(name)", withIntermediateDirectories: true)
      }
      try Data("text".utf8).write(to: URL(filePath: "\(directory)/conf/site"))
      try Data(count: LocalTree.mostBytes + 1).write(to: URL(filePath: "\(directory)/large/file"))
      let services = zip(["a", "b"], mounts).map { "\($0): {image: x, volumes: ['\($1)']}" }.joined(separator: ", ")
      return LocalPaths(try Documents().stack("services: {\(services)}", directory: directory))
    }
  }

  private func tasks(_ paths: LocalPaths) -> [TaskSpec] { paths.set.services.map(\.spec.task) }

  @Test func `A read-only relative path yields identical configs wherever the project is checked out`() async throws {
    let paths = try await resolve("./conf:/etc/x:ro", "./conf/site:/site:ro")
    #expect(paths.set.secrets.map(\.data) == [Array("text".utf8)] && paths.mounted.isEmpty)
    #expect(tasks(paths).map { $0.container.configs.map(\.target) } == [["/etc/x/site"], ["/site"]])
    #expect(tasks(try await resolve("./conf:/etc/x:ro", "./conf/site:/site:ro")) == tasks(paths))
  }

  @Test func `A relative path is not converted to configs if it is writable or large`() async throws {
    #expect(try await resolve("./conf:/a", "./conf/site:/b:ro").mounted.count == 2)
    #expect(try await resolve("./large:/a:ro").mounted.count == 1)
  }
}
