import ClusterModel
import Foundation
import Testing

@testable import Manifests

/// Compares Warren's reading of test/compose/forms with Docker Compose's, for the keys that a plan does not show.
/// test/compose/corpus.py compares the other keys.
struct ComposeFormsTests {
  private typealias Object = [String: Any]

  private let forms = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../test/compose/forms").standardized.path

  private func read(_ form: String) throws -> (set: DocumentSet, config: Object) {
    let text = try String(contentsOfFile: "\(forms)/expected.json", encoding: .utf8).replacing("@ROOT@", with: forms)
    let records = try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Object])
    let config = try #require(records["\(form)/compose.yaml"]?["config"] as? Object)
    let reader = DocumentReader(environment: { _ in nil }, readFile: ApplyFiles.bytes(of:))
    return (try reader.readStack("p", from: ApplyFiles.read(["\(forms)/\(form)/compose.yaml"])), config)
  }

  /// The objects of a section that are not external, by their names in the cluster.
  private func declared(_ section: String, in config: Object) throws -> [String: Object] {
    let objects = try #require(config[section] as? [String: Object]).values.filter { $0["external"] == nil }
    return Dictionary(uniqueKeysWithValues: try objects.map { (try #require($0["name"] as? String), $0) })
  }

  private func labels(of object: Object) -> [String: String] {
    (object["labels"] as? [String: String] ?? [:]).merging([ServiceSpec.stackLabel: "p"]) { $1 }
  }

  @Test func networksAreReadAsDockerComposeReadsThem() throws {
    let (set, config) = try read("keys-networks")
    let expected = try declared("networks", in: config)
    #expect(set.networks.map(\.name).sorted() == expected.keys.sorted())
    for network in set.networks {
      let object = try #require(expected[network.name])
      #expect(network.isInternal == (object["internal"] as? Bool ?? false))
      #expect(network.labels == labels(of: object))
    }
  }

  @Test(arguments: [ClusterSecret.Kind.secret, .config])
  func secretsAndConfigsAreReadAsDockerComposeReadsThem(of kind: ClusterSecret.Kind) throws {
    let (set, config) = try read("keys-secrets")
    let expected = try declared("\(kind)s", in: config)
    let secrets = set.secrets.filter { $0.kind == kind }
    // These values are from the fixture's .env, since Compose prints only a variable's name.
    let variables = ["TOKEN": "abc", "SETTING": "debug"]
    #expect(secrets.map(\.name).sorted() == expected.keys.sorted())
    for secret in secrets {
      let object = try #require(expected[secret.name])
      let file = try (object["file"] as? String).map { try String(contentsOfFile: $0, encoding: .utf8) }
      let variable = (object["environment"] as? String).flatMap { variables[$0] }
      let content = object["content"] as? String
      #expect(String(decoding: secret.data, as: UTF8.self) == file ?? variable ?? content)
      #expect(secret.labels == labels(of: object))
    }
  }

  @Test(arguments: ["a", "b"]) func buildSettingsAreReadAsDockerComposeReadsThem(of key: String) throws {
    let (set, config) = try read("keys-build")
    let build = try #require(set.services.first { $0.spec.name == "p_\(key)" }?.build)
    let expected = try #require((config["services"] as? [String: Object])?[key]?["build"] as? Object)
    let context = try #require(expected["context"] as? String)
    let variables = expected["args"] as? [String: String] ?? [:]
    var arguments: [String] = []
    for (key, value) in expected {
      let option = "--" + key.replacing("_", with: "-")
      switch key {
      case "context", "args", "dockerfile_inline": break
      case "dockerfile": arguments.append("--file=\(context)/\(value)")
      case "labels": arguments += try #require(value as? [String: String]).map { "--label=\($0.key)=\($0.value)" }
      case "no_cache", "pull": arguments.append(option)
      default: arguments.append("\(option)=\(value)")
      }
    }
    #expect(build.context == context)
    #expect(build.arguments.sorted() == arguments.sorted())
    #expect(build.variables == variables)
    #expect(build.inlineDockerfile == expected["dockerfile_inline"] as? String)
  }
}
