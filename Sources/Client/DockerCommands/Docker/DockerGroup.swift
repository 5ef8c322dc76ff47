package import ArgumentParser
import CommandKit

package struct DockerGroup: AsyncParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "docker", abstract: "Use the cluster with the commands of Docker.",
    discussion: example(
      "warren docker ps", "warren docker exec -it shop-db-1 psql", "warren docker compose up -d",
      note: "A link named docker or docker-compose to warren runs it. "
        + "WARREN_CONTEXT chooses the cluster, or --context NAME before the subcommand."),
    subcommands: [
      DockerPs.self, DockerLogs.self, DockerExec.self, DockerInspect.self, DockerCp.self, DockerStart.self,
      DockerStop.self, DockerRestart.self, DockerKill.self, DockerRm.self, DockerStats.self, DockerRun.self,
      DockerPort.self, DockerTop.self, DockerImages.self, DockerPull.self, DockerBuild.self, DockerTag.self,
      DockerRmi.self, DockerCreate.self, DockerWait.self, DockerLoad.self, RegistryLoginCommand.self,
      DockerLogout.self, DockerContainerGroup.self, DockerImageGroup.self,
      DockerBuilderGroup.self,
      DockerVolumeGroup.self, DockerNetworkGroup.self, DockerSystemGroup.self, DockerInfo.self, DockerVersion.self,
    ],
    groupedSubcommands: [
      CommandGroup(
        name: "Swarm",
        subcommands: [
          SwarmStackGroup.self, SwarmServiceGroup.self, SwarmNodeGroup.self, SwarmSecretGroup<SwarmSecrets>.self,
          SwarmSecretGroup<SwarmConfigs>.self,
        ])
    ])

  package init() {}
}
