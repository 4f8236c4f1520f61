using System.CommandLine;
using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;
using KvStore.Host.Local;
using KvStore.Host.Service;

namespace KvStore.Host;

/// <summary>The command line: <c>node</c>, <c>local</c> and <c>check</c>.</summary>
internal static class Commands
{
    private const string ConfigHelp = "A HOCON file or a redis.conf; without one, the defaults apply.";
    private const string RedisHelp = " Also takes Redis's flags, such as --port, --bind, --dir and --maxmemory.";

    public static RootCommand Create(IReadOnlyList<RedisConf.Directive>? redisFlags = null) =>
        new("KvStore, a replicated in-memory key-value database that works with any Redis client.")
        {
            HelpName = Installation.Current.Name,
            Subcommands = { Node(redisFlags ?? []), Local(), Check(redisFlags ?? []) },
        };

    private static Command Node(IReadOnlyList<RedisConf.Directive> redisFlags)
    {
        var config = new Option<FileInfo?>("--config") { Description = ConfigHelp, HelpName = "FILE" };
        var name = new Option<string?>("--name") { Description = "The node's name (kv.node.name)." };
        var group = new Option<string?>("--group") { Description = "The node's group (kv.group)." };
        var gateway = new Option<int?>("--gateway-port") { Description = "The port for clients (kv.gateway.port); 0 picks a free port." };
        var remoting = new Option<int?>("--remoting-port") { Description = "The port for other nodes (akka.remote.dot-netty.tcp.port); 0 picks a free port." };
        var web = new Option<int?>("--web-port")
        {
            Description = "The port for the page, metrics and health checks (kv.web.port); 0 picks a free port.",
        };
        var seeds = new Option<string[]>("--seed") { Description = "HOST:PORT of a node to join through; repeat for several.", HelpName = "HOST:PORT" };
        var set = SetOption();
        var service = new Option<string?>("--service")
        {
            Description = "Runs as a Windows service, with its working directory and its log in this folder.",
            HelpName = "FOLDER",
        };
        var child = new Option<bool>(StopSignal.ChildOption) { Hidden = true };
        var asRedis = new Option<bool>(RedisConf.RedisFlags.ServerOption) { Hidden = true, Arity = ArgumentArity.Zero };
        var command = new Command("node", "Runs one node in this process." + RedisHelp)
        {
            config, name, group, gateway, remoting, web, seeds, set, service, child, asRedis,
        };
        command.SetAction((parsed, cancellation) =>
        {
            var arguments = new NodeArguments(
                parsed.GetValue(config)?.ToString(),
                parsed.GetValue(name),
                parsed.GetValue(gateway),
                parsed.GetValue(remoting),
                parsed.GetValue(seeds) ?? [],
                parsed.GetValue(set) ?? [])
            {
                WebPort = parsed.GetValue(web),
                Group = parsed.GetValue(group),
                IsRedisServer = parsed.GetValue(asRedis),
                RedisFlags = redisFlags,
            };
            if (parsed.GetValue(service) is not { } folder)
                return NodeProcess.RunAsync(arguments, parsed.GetValue(child));
            return OperatingSystem.IsWindows()
                ? WindowsService.RunAsync(folder, stop => NodeProcess.RunAsync(arguments, isChild: false, stop))
                : ExitReason.PrintAsync(("--service needs Windows; leave it out here", ExitCodes.Configuration));
        });
        return command;
    }

    private static Command Local()
    {
        var nodes = new Argument<int>("nodes") { Description = "Node count.", DefaultValueFactory = static _ => 3 };
        var groups = new Option<int>("--groups")
        {
            Description = "Divides the nodes into this many groups, each of which stores a share of the keys.",
            DefaultValueFactory = static _ => 1,
        };
        var gateway = new Option<int>("--gateway-port") { Description = "The first node's client port; the others count up. 0 picks free ports.", DefaultValueFactory = static _ => 6100 };
        var remoting = new Option<int>("--remoting-port") { Description = "The first node's cluster port; the others count up. 0 picks free ports.", DefaultValueFactory = static _ => 4053 };
        var web = new Option<int>("--web-port")
        {
            Description = "The first node's web port; the others count up. 0 picks free ports.",
            DefaultValueFactory = static _ => 8080,
        };
        var consistency = new Option<string?>("--consistency")
        {
            Description = "The level of all commands (kv.consistency.level): default, leader, quorum, all or "
                + "linearizable.",
            HelpName = "LEVEL",
        };
        var set = SetOption();
        var verbose = new Option<bool>("--verbose") { Description = "Also prints the nodes' logs to the console." };
        var command = new Command(
            "local",
            "Starts a cluster of node processes on this machine, and stops them all on Ctrl-C.")
        {
            nodes, groups, gateway, remoting, web, consistency, set, verbose,
        };
        command.SetAction((parsed, cancellation) => LocalCluster.RunAsync(
            new LocalArguments(
                parsed.GetValue(nodes),
                parsed.GetValue(gateway),
                parsed.GetValue(remoting),
                parsed.GetValue(set) ?? [],
                parsed.GetValue(verbose))
            {
                WebPort = parsed.GetValue(web),
                Groups = parsed.GetValue(groups),
                Consistency = parsed.GetValue(consistency),
            }));
        return command;
    }

    private static Command Check(IReadOnlyList<RedisConf.Directive> redisFlags)
    {
        var file = new Argument<FileInfo?>("file")
        {
            Description = ConfigHelp,
            Arity = ArgumentArity.ZeroOrOne,
        };
        var set = SetOption();
        var command = new Command(
            "check", "Validates the configuration, and prints each effective setting with its source." + RedisHelp)
        {
            file, set,
        };
        command.SetAction((parsed, cancellation) => SettingsReport.RunAsync(
            new NodeArguments(parsed.GetValue(file)?.ToString(), null, null, null, [], parsed.GetValue(set) ?? [])
            {
                RedisFlags = redisFlags,
            }));
        return command;
    }

    private static Option<string[]> SetOption() =>
        new("--set") { Description = "Overrides one setting; repeat for several.", HelpName = "PATH=VALUE" };
}
