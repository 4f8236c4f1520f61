using System.Text;
using KvStore.Commands;
using KvStore.Commands.Execution;

namespace KvStore.Cli.Arguments;

/// <summary>What <c>--help</c> and <c>HELP</c> print.</summary>
internal static class HelpText
{
    public const string Usage = """
        kv is the command-line client for KvStore. It also works with Redis.

          kv [options] [COMMAND ...]                 kv SET name Apurv           (on localhost:6100)
          kv [options] PORT [COMMAND ...]            kv 6101 GET name
          kv [options] HOST:PORT [COMMAND ...]       kv 10.0.0.5:6100 GET name
          kv [options] HOST PORT [COMMAND ...]       kv localhost 6100 INCRBY visits -1
          kv [options] SOCKET [COMMAND ...]          kv /run/kv.sock GET name
          kv [options] URL [COMMAND ...]             kv redis://10.0.0.5:6100/3 GET name

          kv cluster VERB [options]                  kv cluster show --at 10.0.0.5:6100
          kv VERB [options]                          kv verify --at 10.0.0.5:6100

        Without a command, kv reads commands from the terminal or standard input, one per line. On a terminal, Tab
        completes commands, keys and nodes, Ctrl-R searches the history, and HELP lists the commands.
        Options go before the endpoint; everything after it is sent as the command.

        Cluster verbs (options may appear anywhere):

          show               list the members: name | address | roles | status | reachability (| app version)
          status             show the membership status of the node at --at
          members            list the members' addresses
          remove NAME        retire a running node for good, without losing a write or the majority; scripts pass --yes
          leave NODE         ask a member to leave; its process exits, but it keeps its vote
          down NODE          remove a dead member
          down-unreachable   remove all unreachable members that are out of contact; a majority only with --force
          join ADDR          make the node at --at join the cluster of ADDR
          heal               after a split into two clusters, make the smaller one join the other
          tail               print membership and reachability events until Ctrl-C
          leader [NAME]      print the command leader, which runs read-modify-write commands; with a node's NAME,
                             move the role there and wait until it has moved

        ADDR is a node's cluster address, such as 127.0.0.1:4053 or akka.tcp://kvstore@127.0.0.1:4053.
        NODE is a cluster address or a node name. The "leader" address in status and in JSON output is Akka's
        membership leader, which only admits and removes members.

        Data verbs (options may appear anywhere; to reach a host named like a verb, write verify:6100):

          doctor                           check all nodes, and print each problem with its remedy
          verify [ENDPOINT ...]            compare all nodes, or those given; list the first differing slots and keys
          repair                           run anti-entropy with all peers now, and show its progress
          backup DIR                       write each group's keys as of one moment to DIR/kvstore-backup.kvb
                                           here and in restore, DIR may be s3://BUCKET/PREFIX
            --data-only                    leave out the users, and the cluster's settings from CONFIG SET
            --users, --settings            write no file if those cannot be read
            --allow-partial                exit with 0 if it is stale or incomplete. So do restore, import and
                                           export if they have skipped data, verify without an absent node, and
                                           import --finish without a comparison
            --exact                        write no file if the backup cannot be of one moment
          backup --check DIR|FILE.kvb      verify a backup, without a node
          restore DIR|FILE.kvb [MODE]      check a backup, then write its keys. A non-empty database needs a MODE:
            --replace                      remove all keys first; beside writers it needs --allow-partial
            --merge                        overwrite keys that are in the backup, and keep the others
            --newer                        like --merge, but skip keys that the database wrote or deleted later
            --missing                      write only the keys that are absent
            --overwrite                    with --replace or --merge, in both forms: also overwrite the keys that
                                           clients write during the restore, which are otherwise kept
            --users, --settings            restore all its users or settings; an empty database gets those that it lacks
            --data-only                    restore neither
            --without-pins                 leave out the backup's pins
            --plain-keys, --encoded-keys   the key format of an old backup; use only if restore asks for it
          history [FOLDER ...]             list the times that can be restored, and the command that undoes each flush
            --verify                       read and replay all of it, or of an archive; fails at damage or a gap
            --purge [--yes]                delete the history on all nodes; asks first
          restore [FOLDER ...] --until TIME
                                           go back to "10 minutes ago", 2026-05-04T13:30:00+02:00, latest or last-flush,
                                           from the cluster's history, stopped nodes or an archive. Deleted keys come
                                           back. If keys were changed since, it needs one of:
            --missing                      keep the changed keys as they are
            --merge                        overwrite them
            --replace                      overwrite them, and delete the keys that were created since
            --match PATTERN, --db N        touch only the keys that match, or only one database
            --dry-run                      show what would change
            --force                        go on if the data may be stale, or may not fit in memory
            --output FILE                  write a backup of that moment instead
          import FILE|URL                  add the keys of an RDB, JSON Lines or CSV file (- for standard
                                           input), or of a server at redis://HOST:PORT; existing keys are kept;
                                           the server's password is in the URL or in KV_SOURCE_PASSWORD;
                                           an AOF, as a file or a folder, needs an empty cluster;
                                           a file of commands runs as in redis-cli, and may overwrite keys
            --replace                      overwrite existing keys
            --dry-run                      check and count, but write nothing
            --allow-partial                skip the lines of commands whose quotes are not closed
            --db N                         put all keys into this database
            --format NAME                  rdb, aof, jsonl, csv or commands, if the file does not show it
            --encoding NAME                of a text file without a BOM that is not UTF-8, such as windows-1252
            --columns KEY,VALUE[,TTL]      the columns of a CSV file to import, by name or number
            --ttl-unit UNIT                ms, seconds, minutes, hours, days, weeks or unix, if import asks for it
            --as-strings                   import CSV rows as strings although a column names another type
            --header, --no-header, --trim, --no-trim, --quotes, --no-quotes, --delimiter CHARACTER|tab, --skip-lines N
                                           the layout of a CSV file; use them if import asks for them
            --follow                       copy a server into an empty cluster, then apply its writes as a replica does
            --finish [--force]             end --follow, and say if it is safe to switch; --force skips the checks
            --finish --replace             copy the keys that differ from the source, instead of failing
          export [FILE]                    write keys as JSON Lines to a new file, or to standard output
            --match PATTERN, --db N        only the keys that match, or only one database
            --format rdb                   write a file that Redis and Valkey load
            --for redis-7.4|valkey-9       keep the deadlines of hash fields; other servers cannot load that file
            --for redis-8.8                also keep the entries that XNACK has released without a consumer
            --with-json, --no-functions    add JSON documents, which need a module; leave function libraries out
            --with-modules                 add JSON documents, sketches and time series, for Redis's modules
          export --follow URL              copy the cluster into an empty Redis or Valkey, and keep that current;
                                           its password is in the URL or in KV_TARGET_PASSWORD
            --finish [--force] URL         end --follow, and say if it is safe to switch; --force skips the checks
            --finish --replace URL         copy the keys that differ at the target, instead of failing
          replicas                         list the registered replicas and their lag
          voters [add NODE | remove NODE | replace OLD NEW]
                                           list or change the nodes that count towards quorums
          forget NODE [--yes]              give up a lost node's vote, and the writes that only it had; asks first
          keep [--yes]                     keep the data at --at, where kv doctor asks for a choice; asks first
          conflicts [COUNT]                list the latest writes that lost to a concurrent write (default: 10)
          watch [PREFIX] [--list | --cursor CURSOR] [--db N]
                                           print the keys that change; --list begins with the existing ones
          proxy [--listen PORT|PATH] --at NODE,NODE,...
                                           serve Redis clients, which then notice no failover (default port: 6379)
          shards [pin PREFIX | unpin PREFIX]
                                           list the groups with their slots, keys, memory, leader, nodes and pins
            pin PREFIX                     keep the keys with a prefix in one group, where they can be used together
            unpin PREFIX                   remove a pin; its keys move to the groups of their slots
            --db N                         the pin's database (default: 0); without a PREFIX, all of its keys
            --group GROUP                  the pin's group (default: that of other pins); moves an existing pin
          rebalance [--yes]                spread the slots evenly over the groups; shows the plan and asks first.
                                           If a rebalance is running, show its progress. Ctrl-C does not stop it
            --pin                          first add the pins that recent commands need to work on several groups
            --without-pins                 go on although such commands will fail
            --drain GROUP                  move all slots off a group, so that its nodes can be stopped; repeatable
            --undrain GROUP                give a drained group its share of the slots again; repeatable
            --throttle N                   copy at most N keys and members per second; 0 for no limit
            --discard-strays               let a receiver delete keys that it stores in slots that it does not own
            --cancel                       stop the running rebalance, or dismiss the error of the last one

        With several groups, verify, repair, replicas, voters and cluster leader report on each group.

        Verbs about the node at --at:

          actor hierarchy                  list its actors with their types and waiting messages
            -s, --start PATH               begin at this actor, such as /user/node
            -d, --depth N                  list this many levels (default: 4)
          remote [stats]                   show its connections and traffic with each peer
          log tail | history | level [LEVEL]
            tail                           print its last 10 log lines, and new ones until Ctrl-C
            history                        print its last 1,024 log lines
            level [LEVEL]                  print its log level, or set it until the node restarts:
                                           debug, info, warning, error or off

        Without a node:

          certs create DIR HOST ... | show FILE ...
                                           create certificates for TLS between nodes, signed by the authority in DIR
                                           (created if missing), or show when certificates expire

          --at ENDPOINT      the node for cluster and data verbs: PORT, HOST:PORT or SOCKET (default: localhost:6100)
          -h HOST, -p PORT   the node, as in redis-cli
          -u URL             the node, login and database: redis://[USER:PASSWORD@]HOST[:PORT][/DB], or rediss://
          -n N, --db N       the database of commands (default: 0)
          --consistency L    default, one, leader, quorum, all or linearizable (without it: the user's or the node's)
          --user NAME        authenticate as this user (default: "default")
          --password-file F  read the password from this file (default: the variable REDISCLI_AUTH)
          --tls              use TLS; --cacert FILE trusts the authorities in FILE (PEM) instead of the system's
          --cert F --key F   present this client certificate (PEM); --insecure skips verifying the server's
          --json             print replies as JSON
          --timeout SECONDS  timeout for connecting and for each reply, after a blocking command's own (default: 10)
          --version          print the version
          --help             print this help; so does -h as the last word

        Exit code: 0 success; 1 error reply, nodes differ, doctor found a problem, or a file is corrupt or already
        exists; 2 connection failed; 3 invalid command line.

        """;

    /// <summary>The commands, by group: all of them, or those whose name begins as given.</summary>
    public static string Commands(string prefix)
    {
        var text = new StringBuilder();
        var matching = StoreCommands.Table.All
            .Where(c => c.Name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            .GroupBy(static c => c.Group, StringComparer.Ordinal)
            .ToList();
        foreach (var group in matching)
        {
            text.Append(group.Key).Append('\n');
            foreach (var command in group)
                Describe(command, text);
        }
        if (matching.Count == 0)
            text.Append("no command begins with '").Append(prefix).Append("'\n");
        return text.ToString();
    }

    private static void Describe(CommandSpec command, StringBuilder text)
    {
        text.Append("  ")
            .Append($"{Name(command)} {command.Syntax}".TrimEnd())
            .Append("\n      ")
            .Append(command.Summary)
            .Append('\n');
        foreach (var subcommand in command.Subcommands.Where(static s => s.Summary.Length > 0))
            text.Append("    ").Append($"{Name(subcommand)} {subcommand.Syntax}".TrimEnd()).Append('\n');
    }

    private static string Name(CommandSpec command) => command.Name.ToUpperInvariant().Replace('|', ' ');
}
