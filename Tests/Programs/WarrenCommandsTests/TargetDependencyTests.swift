import Foundation
import Testing

/// The package's own targets. Manifest and sources are read as text, because SwiftPM is locked while it runs tests.
private struct TargetGraph {
  /// The folder of `Sources` that holds each target.
  var group: [String: String] = [:]
  /// The folder of `Tests` that holds each other target.
  var testGroup: [String: String] = [:]
  var declared: [String: Set<String>] = [:]
  /// SwiftPM lets a target import any module that happens to be built first, so imports may exceed `declared`.
  var imported: [String: Set<String>] = [:]

  init() throws {
    let root = URL(filePath: #filePath).appending(path: "../../../..").standardized
    let manifest = try String(contentsOf: root.appending(path: "Package.swift"), encoding: .utf8)
    group = try Self.groups(in: root.appending(path: "Sources"))
    testGroup = try Self.groups(in: root.appending(path: "Tests"))
    var paths = ["warren-bench": "Benchmarks"]
    for (target, folder) in group { paths[target] = "Sources/\(folder)/\(target)" }
    for (target, folder) in testGroup { paths[target] = "Tests/\(folder)/\(target)" }
    for (target, path) in paths {
      declared[target] = try Self.dependencies(of: target, in: manifest).intersection(paths.keys)
      imported[target] = try Self.imports(under: root.appending(path: path)).intersection(paths.keys)
    }
  }

  /// The target and all that it depends on, directly or transitively.
  func closure(of target: String) -> Set<String> {
    var found: Set<String> = []
    var pending = [target]
    while let next = pending.popLast() {
      if found.insert(next).inserted { pending += declared[next, default: []] }
    }
    return found
  }

  private static func groups(in directory: URL) throws -> [String: String] {
    var groups: [String: String] = [:]
    for folder in try folders(in: directory) {
      for target in try folders(in: directory.appending(path: folder)) { groups[target] = folder }
    }
    return groups
  }

  private static func folders(in directory: URL) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: directory.path).filter { !$0.contains(".") }
  }

  private static func dependencies(of target: String, in manifest: String) throws -> Set<String> {
    let byPath = #"(?:library|testLibrary|testProgram|tests)\(\s*"\w+/"#
    let start = #"(?:\#(byPath)|\.(?:target|executableTarget)\(\s*name:\s*")\#(target)""#
    let list = #"(?:\)|, path|,\s*(?:dependencies:\s*)?\[([^\]]*)\])"#
    let match = try #require(manifest.firstMatch(of: try Regex(start + list)), "\(target) is not in Package.swift")
    return Set((match[1].substring ?? "").matches(of: /"([\w-]+)"/).map { String($0.1) })
  }

  private static func imports(under directory: URL) throws -> Set<String> {
    let statement = /(?:@\S+ )*(?:\w+ )?import (?:(?:struct|class|enum|protocol|typealias|func|var|let) )?(\w+)/
    var modules: Set<String> = []
    for file in try FileManager.default.subpathsOfDirectory(atPath: directory.path) where file.hasSuffix(".swift") {
      let lines = try Data(contentsOf: directory.appending(path: file)).split(separator: UInt8(ascii: "\n"))
      for line in lines.map({ String(decoding: $0, as: UTF8.self) }) where line.contains("import ") {
        if let match = line.trimmingPrefix(while: \.isWhitespace).prefixMatch(of: statement) {
          modules.insert(String(match.1))
        }
      }
    }
    return modules
  }
}

@Suite struct TargetDependencyTests {
  /// The other groups that each group may import, as ARCHITECTURE.md draws them.
  private static let allowed: [String: Set<String>] = [
    "Model": [],
    "Support": ["Model"],
    "API": ["Model", "Support"],
    "Raft": ["Model", "Support"],
    "Manager": ["Model", "Support", "API", "Raft"],
    "Worker": ["Model", "Support", "API"],
    "Client": ["Model", "Support", "API"],
    "Programs": ["Model", "Support", "API", "Raft", "Manager", "Worker", "Client"],
  ]
  private static let graph = Result { try TargetGraph() }

  @Test func `A target imports only targets from its own folder or the folders below`() throws {
    let graph = try Self.graph.get()
    #expect(Set(graph.group.values) == Set(Self.allowed.keys))
    for (target, group) in graph.group {
      let allowed = Self.allowed[group, default: []].union([group])
      let used = graph.imported[target, default: []].union(graph.declared[target, default: []])
      let forbidden = used.filter { !allowed.contains(graph.group[$0, default: ""]) }
      #expect(forbidden == [], "\(group)/\(target) must not depend on these targets")
    }
  }

  @Test func `The client does not depend on Linux's system calls`() throws {
    #expect(try !Self.graph.get().closure(of: "ClientCommands").contains("CLinux"))
  }

  @Test func `The Deploying target does not depend on the Takeover target`() throws {
    let closure = try Self.graph.get().closure(of: "Deploying")
    #expect(closure.contains("ClientKit") && !closure.contains("Takeover"))
  }

  @Test func `Each target imports only the dependencies that it declares in the package manifest`() throws {
    let graph = try Self.graph.get()
    for (target, imported) in graph.imported where graph.group[target] != nil {
      let undeclared = imported.subtracting(try #require(graph.declared[target]))
      #expect(undeclared == [], "\(target) imports targets that Package.swift does not declare for it")
    }
  }

  /// `make test-unit FILTER=...` builds no other target, so another import would find a stale module, or none.
  @Test func `A test target imports only targets that it depends on, directly or transitively`() throws {
    let graph = try Self.graph.get()
    for target in graph.testGroup.keys {
      let undeclared = graph.imported[target, default: []].subtracting(graph.closure(of: target))
      #expect(undeclared == [], "\(target) imports targets that Package.swift does not declare for it")
    }
  }

  @Test func `A change of the worker recompiles only the tests of the worker and of the programs`() throws {
    let graph = try Self.graph.get()
    for (target, folder) in graph.testGroup where !["Worker", "Programs"].contains(folder) && target != "WorkerTestKit"
    {
      let forbidden = graph.closure(of: target).filter { graph.group[$0] == "Worker" }
      #expect(forbidden == [], "\(folder)/\(target) must not depend on these targets")
    }
  }

  /// Without this, a change of the manifest's layout could make the other tests pass on an empty graph.
  @Test func `Parsing the package manifest and the sources finds known dependencies and imports`() throws {
    let graph = try Self.graph.get()
    #expect(graph.closure(of: "NodeCommands").isSuperset(of: ["CLinux", "Containerd", "ManagerAPI", "Raft", "Worker"]))
    #expect(graph.closure(of: "ClientCommands").isSuperset(of: ["CommandKit", "Dashboard", "GRPCSupport"]))
    #expect(graph.imported["ClientCommands"]?.isSuperset(of: ["CommandKit", "WarrenAPI"]) == true)
    #expect(graph.closure(of: "ConsensusProcessTests").isSuperset(of: ["warren-bench", "Worker", "WorkerTestKit"]))
    #expect(graph.testGroup["StacksTests"] == "Manager" && graph.imported["StacksTests"]?.contains("Stacks") == true)
  }
}
