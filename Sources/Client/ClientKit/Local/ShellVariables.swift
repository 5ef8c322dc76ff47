import Foundation

package enum ShellVariables {
  /// Completes the values of `--env`: a name alone takes its value from this process, or is left out.
  package static func assignments(_ texts: [String]) -> [String] {
    texts.compactMap { text in
      text.contains("=") ? text : ProcessInfo.processInfo.environment[text].map { "\(text)=\($0)" }
    }
  }
}
