import ClusterModel
import Foundation
import Testing
import WarrenAPI
import WarrenProto

@testable import ClientKit
@testable import Deploying
@testable import ManifestTestKit
@testable import Manifests

@Suite struct RelativePathTests {
  /// Calls `body` with the one-service stack `shop`, in a project that has `conf/site` and the empty directory `empty`.
  private func withStack(_ mounts: [String], _ body: (DocumentSet, String) throws -> Void) async throws {
    try await LocalProgram.withTemporaryDirectory { directory in
      for name in ["conf", "empty"] {
        try FileManager.default.createDirectory(atPath: "\(directory)/\(name)", withIntermediateDirectories: true)
      }
      try Data("text".utf8).write(to: URL(filePath: "\(directory)/conf/site"))
      try body(try Documents().stack("services: {a: {image: x, volumes: \(mounts)}}", directory: directory), directory)
    }
  }

  private func plan(
    _ set: DocumentSet, useLocal: [String] = [], preview: Warren_V1_ApplyServicesResponse = .init()
  ) throws -> ApplyPlan {
    let paths = LocalPaths(set)
    let request = DeployRequest(documents: set, useLocal: useLocal)
    let wire = try request.wire(paths.set, paths: paths.mounted, localNode: "n1")
    return try ApplyPlan(wire, paths: paths.mounted, preview: preview)
  }

  @Test func `A deploy request keeps writable relative paths as bind mounts and lists their origins`() async throws {
    try await withStack(["./conf:/a", "./conf/site:/b:ro", "./empty:/c", "../missing:/d", "/srv:/e"]) {
      set, directory in
      let request = try plan(set, useLocal: ["\(directory)/conf"]).request
      let mounts = request.intent.services[0].relativeMounts
      #expect(request.intent.services[0].spec == set.services[0].spec.wire && request.localNodeID == "n1")
      #expect(mounts.map(\.origin.path) == ["./conf", "./conf/site", "./empty", "../missing"])
      #expect(mounts.map(\.target) == ["/a", "/b", "/c", "/d"] && Set(mounts.map(\.origin.project)) == ["shop"])
      #expect(mounts.map(\.file) == [false, true, false, false])
      #expect(mounts.map(\.hasContent_p) == [true, true, false, false])
      #expect(mounts.map(\.useLocal) == [true, true, false, false])
    }
  }

  @Test(arguments: [("./empty", "./empty"), ("./data/db", "./data"), ("./conf", "./conf"), ("./conf", "./conf/db")])
  func `A read-only path stays a mount if the cluster has data for it`(path: String, recorded: String) async throws {
    try await withStack(["\(path):/a:ro"]) { set, _ in
      var records = LocalPaths.Records()
      #expect(LocalPaths(set, records: records).mounted.isEmpty)
      records.origins = [ClusterVolume.Origin(project: "shop", path: recorded)]
      #expect(LocalPaths(set, records: records).mounted.map(\.origin.path) == [path])
    }
  }

  @Test func `A path that was deployed as configs is not mounted even if the cluster has data for it`() async throws {
    try await withStack(["./conf:/a:ro"]) { set, _ in
      var records = LocalPaths.Records()
      records.names = [ClusterVolume.Origin(project: "shop", path: "./conf").name]
      #expect(LocalPaths(set, records: records).mounted.count == 1)
      records.configTargets = ["shop_a": ["/a/site"]]
      #expect(LocalPaths(set, records: records).mounted.isEmpty)
    }
  }

  @Test func `A relative mount can be looked up by its Compose file path or its absolute path`() async throws {
    try await withStack(["./conf:/a", "/srv:/b"]) { set, directory in
      for text in ["./conf", "conf", "conf/", "\(directory)/conf"] {
        #expect(set.source(named: text) == "\(directory)/conf")
      }
      for text in ["./empty", "/srv", "/conf", "conf/site"] { #expect(set.source(named: text) == nil) }
    }
  }

  @Test func `The initial upload to a volume puts each local path at its subpath in the tar archive`() async throws {
    try await withStack(["./conf:/a", "./conf/site:/b", "./empty:/c"]) { set, directory in
      var preview = Warren_V1_ApplyServicesResponse()
      preview.resolvedPaths = [("/a", "conf"), ("/b", "conf/site"), ("/c", "empty")].map { target, subpath in
        .with {
          $0.serviceName = "shop_a"
          $0.target = target
          $0.subpath = subpath
          $0.volume.name = "top"
        }
      }
      let copy = try #require(LocalCopy.all(in: try plan(set, preview: preview)).first)
      #expect(copy.volume.name == "top")
      #expect(copy.tarArguments(writingTo: "-") == ["-C", directory, "-cf", "-", "--", "conf/."])
      for index in preview.resolvedPaths.indices { preview.resolvedPaths[index].volume.path = "/home/x" }
      #expect(LocalCopy.all(in: try plan(set, preview: preview)).isEmpty)
    }
  }

  @Test func `A deploy request marks a volume name as explicit only if the Compose file sets it`() throws {
    let set = try Documents().stack(
      "{services: {a: {image: x, volumes: ['v:/v', 'w:/w']}}, volumes: {v: {name: shared}, w: {}}}")
    #expect(try plan(set).request.explicitVolumeNames == ["shared"])
  }

  @Test func `A deploy plan omits a warning that duplicates a reported data problem`() throws {
    let set = try Documents().stack("services: {a: {image: x}}")
    var preview = Warren_V1_ApplyServicesResponse()
    preview.findings = [Finding(.dataLeftBehind, ObjectName(.volume, "v"), text: "v stays on n1").wire]
    preview.findings.append(Finding(.unplaceable, ObjectName(.service, "a"), text: "a cannot be placed").wire)
    preview.warnings = ["v stays on n1", "a cannot be placed"]
    #expect(try plan(set, preview: preview).serviceWarnings == ["a cannot be placed"])
  }
}
