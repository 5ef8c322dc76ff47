import ArgumentParser
import ClusterModel
import WarrenAPI

package struct Confirmation: ParsableArguments {
  @Flag(name: [.short, .long, .customShort("f"), .customLong("force")], help: "Do not ask.") package var yes = false

  package init() {}

  /// - Throws: `failedPrecondition` unless the answer on standard input is yes.
  package func require(_ question: String) throws {
    if yes { return }
    Terminal.write(SafeText.lines("\(question) [y/N] "), to: .error)
    let answer = readLine()?.lowercased()
    if !Terminal.Stream.input.isTerminal { Terminal.note("") }
    if answer == "y" || answer == "yes" { return }
    throw WarrenError(.failedPrecondition, "it was not confirmed; nothing was changed; answer yes, or use --yes")
  }
}
