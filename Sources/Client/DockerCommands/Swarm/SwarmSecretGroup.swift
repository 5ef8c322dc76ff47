import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import DockerObjects
import Foundation
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// Lets `docker secret` and `docker config` share their subcommands.
protocol SwarmSecretKind: Sendable {
  static var kind: ClusterSecret.Kind { get }
}

enum SwarmSecrets: SwarmSecretKind { static let kind = ClusterSecret.Kind.secret }
enum SwarmConfigs: SwarmSecretKind { static let kind = ClusterSecret.Kind.config }

struct SwarmSecretGroup<Kind: SwarmSecretKind>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    let noun = Kind.kind.noun
    return CommandConfiguration(
      commandName: noun, abstract: "Manage \(noun)s as in Swarm.",
      discussion: example(
        "warren docker \(noun) ls", note: "The subcommands create and rm run those of 'warren \(noun)'."),
      subcommands: [SwarmSecretLs<Kind>.self, SwarmSecretInspect<Kind>.self])
  }
}

struct SwarmSecretLs<Kind: SwarmSecretKind>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    CommandConfiguration(
      commandName: "ls", abstract: "List the \(Kind.kind.noun)s.",
      discussion: example("warren docker \(Kind.kind.noun) ls"), aliases: ["list"])
  }

  @OptionGroup var list: ListOptions

  func run() async throws {
    let options = ClientSettings()
    let secrets = try await options.withClient { try await $0.allSecrets(Kind.kind, options.callOptions) }
    let byID = secrets.indexed(by: \.id)
    let records = try list.objects(among: secrets.map { $0.document() }).compactMap { byID[$0.at("ID").stringValue] }
      .map { secret in
        var row = Google_Protobuf_Struct(texts: [
          "ID": secret.id, "Name": secret.name, "Driver": "", "CreatedAt": Self.age(of: secret.meta.createdAt),
          "UpdatedAt": Self.age(of: secret.versionCreatedAt),
        ])
        row["Labels"] = .init(texts: secret.labels)
        return row
      }
    try list.print(
      swarm: records,
      columns: Kind.kind == .secret
        ? ["ID": "ID", "Name": "NAME", "Driver": "DRIVER", "CreatedAt": "CREATED", "UpdatedAt": "UPDATED"]
        : ["ID": "ID", "Name": "NAME", "CreatedAt": "CREATED", "UpdatedAt": "UPDATED"])
  }

  private static func age(of time: Google_Protobuf_Timestamp) -> String {
    "\((Timestamp.now - Timestamp(wire: time)).dockerText) ago"
  }
}

struct SwarmSecretInspect<Kind: SwarmSecretKind>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    CommandConfiguration(
      commandName: "inspect", abstract: "Show \(Kind.kind.noun)s as JSON.",
      discussion: example("warren docker \(Kind.kind.noun) inspect -f '{{.ID}}' site"))
  }

  @OptionGroup var inspected: SwarmInspectOptions

  func run() async throws {
    // Docker's templates get the content as bytes, which the JSON has in Base64.
    if let format = inspected.format, format.contains(".Data"), !format.contains("json") {
      throw WarrenError(.invalidArgument, "--format shows .Data only as json; use 'warren config inspect --content'")
    }
    let options = ClientSettings()
    try await options.withClient { client in
      var found: [String: DockerDocument] = [:]
      for name in inspected.names {
        let answer = try await unlessMissing { try await client.secret(Kind.kind, name, options.callOptions) }
        found[name] = answer.map { $0.secret.document(data: Kind.kind == .config ? $0.data : nil) }
      }
      try inspected.print(Kind.kind.noun) { found[$0] }
    }
  }
}

extension Warren_V1_Secret {
  fileprivate func document(data: Data? = nil) -> DockerDocument {
    DockerDocument(id: id, name: name, labels: labels, isOfSwarm: true) {
      var spec: [String: Any] = ["Name": name, "Labels": labels]
      spec["Data"] = data?.base64EncodedString()
      return DockerDocuments.swarmObject(id, Meta(wire: meta)).merging(["Spec": spec]) { $1 }
    }
  }
}
