/// Holds the command line being parsed, so that only the subcommands and options it mentions are declared to
/// ArgumentParser. Declaring the whole command tree would take longer than running most commands.
package enum ParseScope {
  /// The arguments being parsed. Nil declares the whole command tree, as needed for help, completion and suggestions.
  @TaskLocal package static var arguments: [String]?
  /// Whether options are grouped under section titles. It is set only to print help, because nested groups make
  /// ArgumentParser's validation five times slower in debug builds.
  @TaskLocal package static var showsTitles = false
}
