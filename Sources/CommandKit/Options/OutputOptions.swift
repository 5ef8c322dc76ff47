import ArgumentParser
package import SwiftProtobuf

package struct OutputOptions: ParsableArguments {
  @Option(name: [.customShort("o"), .customLong("output")], help: "How to print: table (the default), json or yaml.")
  var chosen: OutputFormat?

  @Flag(name: .shortAndLong, help: "Print ids only.")
  package var quiet = false

  package init() {}

  package var output: OutputFormat { chosen ?? .table }

  /// Prints one object: its id with `--quiet`, `text` in a table's place, and the message as JSON or YAML.
  package func print(_ message: some Message, id: String, text: String) throws {
    Terminal.write(quiet && output == .table ? id + "\n" : try Output.render(message, text: text, format: output))
  }
}
