import ClientKit
import Foundation
import Manifests

/// The Compose files of a project. They are read only once, because one of them may be standard input.
struct ProjectFiles {
  var project: Project
  private let reader: DocumentReader
  private let sources: [DocumentSource]

  init(_ common: ProjectOptions, naming services: [String]) throws {
    var reader = Self.reader(common)
    reader.namedServices = services
    let paths = common.file.isEmpty ? try reader.defaultComposeFiles(hint: "name a file with -f") : common.file
    sources = try ApplyFiles.read(paths)
    let directory = common.projectDirectory ?? sources.first?.directory ?? "."
    if common.file.isEmpty, common.projectDirectory == nil, reader.environmentFiles.isEmpty, directory != "." {
      // The .env in the working directory, which may have set `COMPOSE_FILE`, overrides the .env beside the Compose
      // files.
      reader.environmentFiles = ["\(directory)/.env", ".env"].filter(Self.isFile)
    }
    reader.projectDirectory = directory
    self.reader = reader
    let outline = try reader.outline(common.projectName, from: sources)
    project = Project(name: outline.name, outline: outline, options: try common.settings())
  }

  /// Finds the project's files, or returns nil if the project is given only by name. With `-p` and no `-f`, a Compose
  /// file in the working directory is ignored, because it may belong to another project.
  static func ifAny(_ common: ProjectOptions, naming services: [String]) throws -> ProjectFiles? {
    if common.file.isEmpty {
      if !common.projectName.isEmpty { return nil }
      if !Project.nameInEnvironment.isEmpty, (try? reader(common).defaultComposeFiles()) == nil { return nil }
    }
    return try ProjectFiles(common, naming: services)
  }

  /// Reads the stack. An error in a service that the command does not need, such as a missing env file, is ignored.
  func declared() throws -> DocumentSet {
    do {
      return try reader.readStack(project.name, from: sources)
    } catch is DocumentError where !reader.namedServices.isEmpty {
      var narrowed = reader
      narrowed.onlyServices = try project.keys(reader.namedServices, withDependencies: true)
      return try narrowed.readStack(project.name, from: sources)
    }
  }

  func json(of keys: Set<String>, keepingVariables: Bool = false) throws -> String {
    var reader = reader
    reader.keepsVariables = keepingVariables
    return try reader.mergedJSON(project.name, from: sources, services: Array(keys))
  }

  func mentionedVariables() throws -> [VariableMention] { try reader.mentionedVariables(project.name, from: sources) }

  /// The variables that the files are read with: those of the env files and of this process.
  func variables() throws -> [String: String] {
    var variables = try reader.variablesOfFiles().merging(ProcessInfo.processInfo.environment) { $1 }
    variables["COMPOSE_PROJECT_NAME"] = project.name
    return variables
  }

  /// Whether a variable such as `COMPOSE_REMOVE_ORPHANS` is true.
  func isOn(_ variable: String) throws -> Bool { try reader.setting(variable).flatMap(FlagTable.boolean) == true }

  private static func reader(_ common: ProjectOptions) -> DocumentReader {
    var reader = common.compose.reader
    reader.projectDirectory = common.projectDirectory
    return reader
  }

  private static func isFile(_ path: String) -> Bool {
    var isDirectory: ObjCBool = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && !isDirectory.boolValue
  }
}
