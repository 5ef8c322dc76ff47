import ArgumentParser
package import SwiftProtobuf

package struct OutputOptions: ParsableArguments {
  @Option(name: [.customShort("o"), .customLong("output")], help: "How to print: table (the default), json or yaml.")
  var chosen: OutputFormat?

  @Flag(name: .shortAndLong, help: "Print ids only.")
  package var quiet = false

  package init() {}

  package var output: OutputFormat { chosen ?? .table }

  /// Whether the output is human-readable text, as opposed to JSON, YAML or the ids of `--quiet`.
  package var isText: Bool { output == .table && !quiet }

  /// Renders a list, on a terminal with a bold header and the columns that fit.
  package func render(_ messages: [some Message], rows: [some ListDisplayable]) throws -> String {
    try Output.render(
      messages, rows: rows, format: output, quiet: quiet, bold: Terminal.Stream.output.takesStyles,
      room: Terminal.size(of: .output).map { Int($0.columns) })
  }

  /// Renders a list with one row for each message.
  package func render<Item: Message, Row: ListDisplayable>(_ items: [Item], as row: (Item) -> Row) throws -> String {
    try render(items, rows: items.map(row))
  }

  /// Prints the objects that a command has worked on.
  package func print(_ messages: [some Message], rows: [some ListDisplayable]) throws {
    Terminal.write(try Output.render(messages, rows: rows, format: output, quiet: quiet))
  }

  /// Prints an object for an `inspect` command: the labelled values in `head`, then the whole object as YAML.
  package func print(_ message: some Message, id: String, head: [(String, String)]) throws {
    try print(message, id: id, text: isText ? Details.text(message, head: head) : "")
  }

  /// Prints one object: its id with `--quiet`, the message as JSON or YAML with `--output`, and otherwise `text`.
  package func print(_ message: some Message, id: String, text: String) throws {
    Terminal.write(quiet && output == .table ? id + "\n" : try Output.render(message, text: text, format: output))
  }
}
