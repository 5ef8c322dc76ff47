import ArgumentParser
import ClusterModel
import OCI
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import ClientKit
@testable import Deploying
@testable import DockerCommands
@testable import ManifestTestKit
@testable import Manifests

struct ProjectTests {
  private let text = """
    services:
      db: {image: db, volumes: ["data:/data"]}
      web: {image: web, depends_on: {db: {condition: service_started, restart: true}}}
      proxy: {image: proxy, links: ["web:app"], configs: [site]}
      tool: {image: tool, profiles: [tools], depends_on: [db]}
    volumes: {data: {}}
    configs: {site: {content: a}}
    """

  private func project(naming services: [String] = []) throws -> Project {
    var reader = Documents().reader
    reader.namedServices = services
    let outline = try reader.outline(nil, from: [DocumentSource(name: "f", directory: "Shop", text: text)])
    return Project(name: outline.name, outline: outline, options: ClientSettings())
  }

  @Test func `Naming a service selects its dependencies and its profile`() throws {
    #expect(try project().keys([]) == ["db", "web", "proxy"])
    #expect(try project(naming: ["tool"]).keys(["tool"], withDependencies: true) == ["tool", "db"])
    #expect(try project().restarting(with: ["db"]) == ["db", "proxy", "web"])
    #expect(throws: WarrenError.self) { try project().keys(["wbe"]) }
  }

  @Test func `Compose up for selected services sends every service spec and lists those to deploy`() throws {
    let set = try Documents().stack(text)
    var deploy = DeployRequest(documents: set)
    deploy.intent.scope = try ComposeUp.parse(["--force-recreate", "web"]).scope(in: project())
    let request = try deploy.wire(set, paths: [], localNode: nil)
    #expect(request.intent.services.map(\.spec) == set.services.map(\.spec.wire))
    #expect(request.intent.scope.names == ["shop_db", "shop_web"] && request.intent.scope.recreated == ["shop_web"])
    #expect(request.inactiveServices == ["shop_tool"])
    #expect(request.changes.isEmpty, "a manager refuses changes beside an intent")
  }

  @Test func `The latest build is found even if it has an earlier build's image ID or its node is down`() {
    var inventory = ImageInventory()
    for (time, id) in ["a", "b", "b", "a", "a"].enumerated() {
      var image = Warren_V1_Image()
      image.reference = inventory.reference(forBuild: BuildName(repository: "localhost/web", id: id, for: "web"))
      image.createdAt.seconds = Int64(time)
      if inventory.copies(of: image.reference).isEmpty { inventory.images.append(image) }
      #expect(inventory.lastBuild { _ in true } == image.reference)
    }
    #expect(inventory.images.count == 3)
    var deployed = Warren_V1_Service()
    deployed.spec.task.container.image = "localhost/web:c"
    deployed.meta.createdAt.seconds = 9
    #expect(inventory.lastBuild(deployed: deployed) { _ in true } == "localhost/web:c")
  }

  @Test func `The latest build is found from the cluster's records, not from workers' reports`() {
    var inventory = ImageInventory()
    for (time, tag) in ["new", "old", "unrecorded"].enumerated() {
      var image = Warren_V1_Image()
      image.reference = "localhost/web:\(tag)"
      image.createdAt.seconds = Int64(100 + time)
      if tag != "unrecorded" { image.recordedAt.seconds = Int64(10 - time) }
      inventory.images.append(image)
    }
    #expect(inventory.lastBuild { _ in true } == "localhost/web:new")
  }

  @Test func `down -v deletes only volumes that the file declares and the stack owns`() throws {
    var choice = VolumeChoice(stack: "shop", takesAll: false)
    choice.add(try Documents().stack(text).services.map(\.spec))
    func takes(_ name: String, of stack: String = "shop") -> Bool {
      var volume = Warren_V1_Volume()
      volume.name = name
      volume.labels[ServiceSpec.stackLabel] = stack
      return choice.belongsToStack(volume) && choice.contains(volume)
    }
    #expect(takes("shop_data") && takes("shop_data@h1") && !takes("shop_old") && !takes("shop_data", of: "other"))
    choice.externals = ["shop_data"]
    #expect(!takes("shop_data"))
  }

  @Test func `Format templates print fields, tables and JSON`() throws {
    let records: [Google_Protobuf_Struct] = [["Name": "a\"", "ExitCode": 3]]
    #expect(try RecordFormat.render(records, template: "{{ .Name }}:{{.ExitCode}}") == "a\":3\n")
    #expect(try RecordFormat.render(records, template: "{{json .}}") == #"{"ExitCode":3,"Name":"a\""}"# + "\n")
    #expect(try RecordFormat.render([], template: #"table {{.Name}}\t{{.State}}"#) == "NAME   STATE\n")
    #expect(throws: WarrenError.self) { try RecordFormat.render(records, template: "{{range .Name}}") }
  }
}
