import ClusterModel
import Foundation
import Testing

@testable import ClientKit
@testable import ManifestTestKit
@testable import Manifests

struct LivePathTests {
  /// Resolves the paths of a service that mounts `./conf`, which holds the file `site` and the directory `cache`.
  private func resolve(
    besides mount: String = "", home: LocalPaths.Home? = .init(node: "n1", isOnlyWorker: true)
  ) async throws -> DocumentSet {
    try await LocalProgram.withTemporaryDirectory { directory in
      try FileManager.default.createDirectory(atPath: "\(directory)/conf/cache", withIntermediateDirectories: true)
      try Data("text".utf8).write(to: URL(filePath: "\(directory)/conf/site"))
      let text = "services: {a: {image: x, volumes: ['./conf:/c:ro', \(mount)]}}"
      return LocalPaths(try Documents().stack(text, directory: directory), home: home).set
    }
  }

  @Test func aRelativePathIsBindMountedOnlyOnTheDeployingNode() async throws {
    let set = try await resolve(besides: "/c/cache")
    let task = set.services[0].spec.task
    let path = try #require(task.container.livePaths(on: "n1").first)
    #expect(path.copyTargets == ["/c", "/c/site"])
    #expect(path.replacingCopy(in: task.container.mounts).map(\.kind) == [.volume, .bind])
    #expect(task.container.livePaths(on: "n2").isEmpty)
    #expect(task.placement.constraints.isEmpty)
    #expect(set.notes.isEmpty)
  }

  @Test func aNoteSaysWhenARelativePathIsSentAsACopy() async throws {
    for home in [nil, LocalPaths.Home(node: "n1", isOnlyWorker: false)] {
      #expect(try await resolve(home: home).notes.map { $0.message.contains("is sent as a copy") } == [true])
    }
  }

  @Test func aRelativePathIsCopiedIfItLacksTheDirectoryForANestedMount() async throws {
    let set = try await resolve(besides: "/c/modules")
    #expect(set.services[0].spec.task.container.options.livePaths.isEmpty)
    #expect(set.notes.map { $0.message.hasSuffix("/conf/modules") } == [true])
  }

  @Test func removingARelativePathMountAlsoRemovesTheBindMountOnTheDeployingNode() async throws {
    var container = try await resolve().services[0].spec.task.container
    container.mounts = []
    #expect(container.livePaths(on: "n1").isEmpty)
  }
}
