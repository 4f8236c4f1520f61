using System.Text.RegularExpressions;

namespace KvStore.EndToEnd.Tests.Documentation;

public sealed partial class ErrorPageTests
{
    private const string NotApplied = "Yes";
    private const string Permanent = "Yes, once the cause is fixed";

    private static readonly (string Code, string Meaning, string SafeToRetry)[] Codes =
    [
        ("BUSY", "A script has run for longer than busy-reply-threshold. The command did not run.", "Yes"),
        ("BUSYGROUP", "XGROUP CREATE found that the group exists.", Permanent),
        ("BUSYKEY", "RESTORE found that the key exists, and REPLACE was not given.", Permanent),
        ("CLUSTERDOWN", "No node of the key's group is serving. The command did not run.", NotApplied + ", later"),
        ("CROSSSLOT", "The keys are on several groups, and those of the command, transaction or script are not in "
            + "one slot. See [hash tags](../guide/sharding.md#hash-tags) and [pins](../guide/sharding.md#pins).",
            Permanent),
        ("ERR", "Any other error: bad syntax or arguments, an unknown command, an exceeded limit, "
            + "or a failed script.",
            "Not in general; see [below](#errors-after-a-write)"),
        ("EXECABORT", "EXEC discarded the transaction, because one of its commands or EXEC itself was refused. None "
            + "of its writes was applied. The message gives any reason that arose at EXEC.", "Yes, from MULTI on"),
        ("FLUSHED", "KVWATCH: the keys were flushed after the cursor.", "Yes, with cursor 0"),
        ("IDONTKNOW", "As a [sentinel](../guide/clients.md#failing-over), this node knows no leader with a majority.",
            NotApplied + ", on another sentinel"),
        ("INDEXING", "A query's time ran out while its [index](../guide/search.md) was being built or catching up.",
            NotApplied + ", later or on another node"),
        ("INPROG", "`SENTINEL FAILOVER` found the leader already changing.", NotApplied + ", later"),
        ("INVALIDOBJ", "The string is a corrupt HyperLogLog.", Permanent),
        ("IOERR", "A [cold value](../guide/cold-values.md#damage) can't be read from this node's disk, and no peer has "
            + "supplied it. The message names the key.", NotApplied + ", on another node"),
        ("LOADING", "The node is loading its data, waiting for its cluster, or stopping.",
            NotApplied + ", later or on another node"),
        ("MISCONF", "The node refuses writes: it cannot write its log, its clock or limits differ from its peers', "
            + "another node has its name or data folder, or it is not registered as a replica. A node with a "
            + "[wrong clock](../operations/cluster.md#clocks) also refuses backups.",
            NotApplied + ", on another node"),
        ("MOVED", "In [cluster mode](../guide/sharding.md#cluster-aware-clients), another group owns the slot, or "
            + "this node is loading or stopping. The message names the slot and a node.",
            NotApplied + ", on that node"),
        ("NOAUTH", "The connection has not authenticated.", NotApplied + ", after AUTH or HELLO"),
        ("NOFILE", "KVHISTORY READ named a file that the node has pruned or never had.", Permanent),
        ("NOGOODSLAVE", "`SENTINEL FAILOVER` found no other node that can lead.", NotApplied + ", later"),
        ("NOGROUP", "The stream or its consumer group does not exist.", Permanent),
        ("NOHISTORY", "KVWATCH: the log lacks some changes after the cursor.", "Yes, with cursor 0"),
        ("NOLEADER", "At level `leader`, no leader was ready for the command in time. The command did not run.",
            NotApplied + ", later or on another node"),
        ("NOPERM", "The user may not use this command, key, channel or database.", Permanent),
        ("NOPROTO", "HELLO asked for a protocol version other than 2 or 3.", Permanent),
        ("NOQUORUM", "Above level `leader`, or for users, too few voters answered within `kv.consistency.timeout`. "
            + "The command did not run.", NotApplied + ", later or on another node"),
        ("NOREPLICAS", "The node that would run the write has fewer peers in contact than "
            + "[min-replicas-to-write](../guide/consistency.md#bounding-the-loss-in-a-partition).",
            NotApplied + ", later or on another node"),
        ("NOSCRIPT", "This node has no script with that SHA-1.", NotApplied + ", with EVAL or after SCRIPT LOAD"),
        ("NOTBUSY", "SCRIPT KILL or FUNCTION KILL found no script beyond busy-reply-threshold.", "Yes"),
        ("OOM", "The data has reached its [capacity](../operations/sizing.md#capacity), and the command could make "
                + "it grow. The error names the bound and its node; at `kv.limits.memory` it is Redis's. Or the "
                + "request [needs more memory](memory.md#one-request) than a node has.",
            NotApplied + ", once there is room or with a smaller request"),
        ("READONLY", "The node reaches [no majority](../guide/consistency.md) of the voters, and closes the "
            + "connection. The message names the cause.", NotApplied + ", on another node"),
        ("RENEW", "A [session](protocol.md#resumable-sessions) must go on with another connection. Its unanswered "
            + "commands did not run on this one.", "Yes, after KVRESUME"),
        ("RESUME", "The same, but they may have run.", "Only in the same session"),
        ("SESSIONLOST", "SESSION: a write that the token covers was lost with the node that accepted it.",
            "Yes, but the write is gone: continue without the token"),
        ("TIMEOUT", "At level `leader`: the leader failed, or no majority confirmed, so the command may have run. "
            + "At higher levels: too few voters were reachable to learn whether the write was committed. "
            + "With groups: the node that ran the command was lost, or a split write was applied in part. "
            + "In a resumed session: its receipt is gone. "
            + "From SESSION: this node has not yet received all that the token covers.",
            "**Only reads, SESSION and idempotent writes**"),
        ("TRYAGAIN", "The key's slot has been moving for too long, a watch's node is behind or cut off, or a script's "
            + "undeclared key is [being removed](differences.md#long-commands). "
            + "The command did not run.", NotApplied + ", later"),
        ("UNAVAILABLE", "Precedes `CLUSTERDOWN`, `TRYAGAIN`, `LOADING` or `READONLY` where that would make a client "
            + "[repeat a pipeline](../guide/clients.md#retries). The command did not run, but others of its pipeline "
            + "may have.", NotApplied + ", later, and only this command"),
        ("UNBLOCKED", "CLIENT UNBLOCK with ERROR ended a waiting command. Earlier writes are not undone.", NotApplied),
        ("WRONGPASS", "The user name or password is wrong, or the user is disabled.", Permanent),
        ("WRONGTYPE", "The key has a type that the command does not work on.", Permanent),
    ];

    // Words in capitals that begin a string and are neither an error code nor the name of a command.
    private static readonly string[] OtherWords =
    [
        "BYRADIUS", "FIELDS", "FROMMEMBER", "IFEQ", "JSON", "MKSTREAM", "POST", "RESP", "SBR", "SLEEP", "STORE",
        "ALIGN", "BLOCK", "BUCKETTIMESTAMP", "COUNT", "CREATERULE", "EMPTY", "GROUPBY", "IGNORE", "WITHCOUNT",
    ];

    [Fact]
    public void The_error_reference_is_current()
    {
        var page = new ReferencePage("errors.md", "Error codes", typeof(ErrorPageTests));
        page.Paragraph(
            "The first word of an error reply is its code. Programs should use the code, because the rest of the "
            + "message can change. A retry is safe if the failed command changed nothing, so that sending it again "
            + "cannot apply it twice. As in Redis, some errors of `FT` commands and of sketches have no code, and "
            + "change nothing.");
        page.Table("Code", "Meaning", "Safe to retry?");
        foreach (var (code, meaning, safeToRetry) in Codes)
            page.Row($"`{code}`", meaning, safeToRetry);
        page.Heading("Errors after a write");
        page.Paragraph("Most `ERR` replies mean that nothing changed. In these cases a write may have been applied:");
        page.List(
            "The message says that it may have been applied. For example, the disk filled up or the node stopped "
            + "while the reply waited for the log.",
            "`ERR internal error` and `ERR reply exceeds ...` come after the command has started.",
            "A script fails, with any code. Its earlier writes stay, unless the message says that they were "
            + "undone. A script can also return codes of its own.",
            "The error is an element of EXEC's reply. The other commands of the transaction ran.",
            "The connection closes before the reply arrives. Treat this like `TIMEOUT`.");
        page.ShouldBeCurrent();
    }

    [Fact]
    public void The_reference_lists_exactly_the_error_codes_in_the_source_of_the_server()
    {
        // READONLY is a command and a code.
        var commands = KvStore.Commands.StoreCommands.Table.All.Select(static c => c.Name.ToUpperInvariant())
            .Where(static name => name != "READONLY");
        var words =
            from project in Directory.EnumerateDirectories(Path.Combine(Repository.Root, "src"))
            where Path.GetFileName(project) is not ("KvStore.Cli" or "KvStore.Client" or "KvStore.Migration")
            from file in Repository.SourceFiles(project)
                .Concat(Directory.EnumerateFiles(project, "*.lua", SearchOption.AllDirectories))
            from line in File.ReadLines(file)
            where !NotAReply().IsMatch(line)
            from Match match in FirstWord().Matches(line)
            select match.Groups["word"].Value;
        words.Except(commands.Concat(OtherWords), StringComparer.Ordinal)
            .ShouldBe(Codes.Select(static entry => entry.Code), ignoreOrder: true);
    }

    // A string that begins with a word in capitals, as an error reply does.
    [GeneratedRegex("""(?:"|err = ')-?(?<word>[A-Z]{3,}) """, RegexOptions.None, 1000)]
    private static partial Regex FirstWord();

    // A comment, the documentation in a command's table entry, or the name of an option within an ERR reply.
    [GeneratedRegex(@"^\s*(?://|(?:Syntax|Summary|Difference) =)|\.Unsupported\(", RegexOptions.None, 1000)]
    private static partial Regex NotAReply();
}
