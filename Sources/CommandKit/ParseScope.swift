/// The command line that is being parsed, so that only the commands and options that it names are built. Building all
/// of them takes longer than most commands run.
package enum ParseScope {
  /// Nil builds everything, as help, completion and the suggestions of an error need it.
  @TaskLocal package static var arguments: [String]?
}
