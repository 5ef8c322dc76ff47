import ArgumentParser
import ClusterModel
import CommandKit
import Deploying
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerImages: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "images", abstract: "List the images of all nodes.",
    discussion: example("warren docker images", "warren docker images -q --filter reference=postgres"))

  @Argument(help: "Only this repository, or repository and tag.") var repository: String?
  @Flag(name: .shortAndLong, help: .hidden) var all = false
  @OptionGroup var list: ListOptions

  func run() async throws {
    var list = list
    if let repository { list.filter.append("reference=\(repository)") }
    try await ContainerIndex.connected { index in
      let images = await ImageInventory(of: index.nodes, index.client).images.distinct { [$0.reference, $0.digest] }
      try list.print(
        images.sorted(on: \.shortName).map(row), filters: ["reference", "dangling"],
        columns: [
          "Repository": "REPOSITORY", "Tag": "TAG", "ID": "IMAGE ID", "CreatedSince": "CREATED", "Size": "SIZE",
        ])
    }
  }

  private func row(_ image: Warren_V1_Image) -> ListOptions.Row {
    let name = image.shortName.prefix { $0 != "@" }
    let (repository, tag) = image.shortNameParts
    let record = Google_Protobuf_Struct(texts: [
      "Repository": repository, "Tag": tag ?? "<none>", "Digest": image.digest,
      "ID": list.noTrunc ? image.digest : String(image.digest.trimmingPrefix("sha256:").prefix(12)),
      "CreatedSince": "\(TimeText.age(of: image.createdAt)) ago", "CreatedAt": image.createdAt.rfc3339,
      "Size": ByteCount.text(image.sizeBytes),
    ])
    return .init(record: record, attributes: ["reference": [repository, String(name)], "dangling": ["false"]])
  }
}

extension Warren_V1_Image {
  /// The image's reference without the default registry, as Docker prints it.
  var shortName: String { String(reference.trimmingPrefix("docker.io/library/").trimmingPrefix("docker.io/")) }

  var shortNameParts: (repository: String, tag: String?) {
    let name = shortName.prefix { $0 != "@" }
    guard let tagged = name.wholeMatch(of: /(.*):([^\/:]*)/) else { return (String(name), nil) }
    return (String(tagged.1), String(tagged.2))
  }
}

extension ImageInventory {
  /// Finds an image's copies by name, by Compose's name for a build, or by at least four leading digits of the digest.
  func find(_ text: String) -> [Warren_V1_Image] {
    let named = copies(of: text).isEmpty ? copies(of: lastBuild(defaultName: text) ?? text) : copies(of: text)
    let digits = text.trimmingPrefix("sha256:")
    return !named.isEmpty || digits.count < 4 ? named : images.filter { $0.digest.hasPrefix("sha256:\(digits)") }
  }
}
