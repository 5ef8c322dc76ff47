import ArgumentParser
import ClientKit

/// The `--node` option, which selects the node that an image command works on.
struct ImageNodeOption: ParsableArguments {
  @Option(help: ArgumentHelp("The node (default: the manager that is asked).", valueName: "id"), completion: .nodeNames)
  var node: String?
}
