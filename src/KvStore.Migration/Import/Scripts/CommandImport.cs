using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Protocol.Text;

namespace KvStore.Migration.Import.Scripts;

/// <summary>
/// Runs a file of commands as redis-cli does: in order, on one connection, and past any that fail. Unlike an AOF, it
/// adds to the target's data. It is read once to check it, and again to send it.
/// </summary>
internal sealed class CommandImport(ConnectOptions node, string name, IImportObserver observer)
{
    private const int BatchCommands = 1000;
    private const int BatchBytes = 1024 * 1024;

    /// <summary>Further failures are only counted.</summary>
    private const int MaxShownFailures = 10;

    private long _sent;
    private long _failed;

    public bool IsDryRun { get; init; }

    /// <summary>Whether lines that cannot be split are left out, instead of refusing the file.</summary>
    public bool SkipsBadLines { get; init; }

    /// <summary>The number of lines that were left out.</summary>
    public long Skipped { get; private set; }

    /// <summary>The database for all commands; null to start in 0 and follow the file.</summary>
    public int? Database { get; init; }

    /// <summary>Returns the number of commands, and of those that failed.</summary>
    /// <param name="commands">It is enumerated twice.</param>
    public async Task<(long Commands, long Failed)> RunAsync(IEnumerable<FileCommand> commands)
    {
        commands = commands.TakeWhile(static command => command is not { Name: "QUIT" or "EXIT", Fault: null });
        var total = Check(commands);
        using var connection = await NodeConnection.OpenAsync(node);
        // In cluster mode the node would redirect. Other servers refuse this, and do not need it.
        await connection.SendAsync("KVCLUSTER", "FORWARD");
        if (Database is { } chosen && await connection.SendAsync("SELECT", $"{chosen}") is { IsError: true } refusal)
            throw new UsageException($"the node refused database {chosen}: {refusal}");
        if (IsDryRun)
            return (total, 0);
        var (batch, bytes) = (new List<FileCommand>(), 0L);
        foreach (var command in commands.Where(static command => command.Fault is null))
        {
            batch.Add(command);
            bytes += command.Words.Sum(static word => (long)word.Length);
            if (batch.Count < BatchCommands && bytes < BatchBytes)
                continue;
            await SendAsync(connection, batch);
            observer.OnProgress($"importing: {100 * _sent / total} %");
            (batch, bytes) = ([], 0);
        }
        await SendAsync(connection, batch);
        return (_sent, _failed);
    }

    private long Check(IEnumerable<FileCommand> commands)
    {
        var (total, transaction, hasWarned) = (0L, (string?)null, false);
        try
        {
            foreach (var command in commands)
            {
                if (command.Fault is not null)
                {
                    Skip(command, isInTransaction: transaction is not null);
                    continue;
                }
                total++;
                if (ObstacleOf(command) is { } obstacle)
                    throw new DamagedInputException($"{command.Place}: {obstacle}");
                if (command.Name is "MULTI" or "EXEC" or "DISCARD")
                    transaction = command.Name == "MULTI" ? command.Place : null;
                if (!hasWarned && command.IsTyped && HintOnQuotes(command) is { } hint)
                {
                    hasWarned = true;
                    observer.OnWarning($"warning: {name}, {command.Place}: {hint}");
                }
            }
            return transaction is null ? total : throw new DamagedInputException($"{transaction}: MULTI has no EXEC");
        }
        catch (DamagedInputException error)
        {
            throw new FailedException($"nothing was imported: {name}, {error.Message}");
        }
    }

    private void Skip(FileCommand command, bool isInTransaction)
    {
        var problem = $"{command.Place}: {command.Fault}";
        // The rest would run as half a transaction, or in another database.
        if (isInTransaction || command.Name is "MULTI" or "WATCH" or "SELECT")
            throw new DamagedInputException($"{problem}; correct it, because other lines depend on this one");
        if (!SkipsBadLines)
            throw new DamagedInputException($"{problem}; correct it, or skip such lines with --allow-partial");
        if (++Skipped <= MaxShownFailures)
            observer.OnWarning($"{name}, {problem}; the line is skipped");
    }

    private static string? HintOnQuotes(FileCommand command) => command.Words
        .Select(static word => TypedCharacters.HintOnQuotes(word.AsMemory().Span))
        .FirstOrDefault(static hint => hint is not null);

    private string? ObstacleOf(FileCommand command) => command.Name switch
    {
        "SELECT" when Database is not null => "the file selects its own database, so --db does not apply",
        "CONNECT" => "CONNECT is not supported; choose the server with --at",
        "CLIENT" when command.Words is [_, var verb, ..]
            && verb.ToString().Equals("REPLY", StringComparison.OrdinalIgnoreCase) =>
            "CLIENT REPLY would hide failures; remove it",
        // These do not have exactly one reply.
        "SUBSCRIBE" or "PSUBSCRIBE" or "SSUBSCRIBE" or "UNSUBSCRIBE" or "PUNSUBSCRIBE" or "SUNSUBSCRIBE" or "MONITOR"
            or "SYNC" or "PSYNC" => $"{command.Name} cannot be part of an import; remove it",
        _ => null,
    };

    private async Task SendAsync(NodeConnection connection, List<FileCommand> batch)
    {
        var request = new ReadBatch(batch.ConvertAll(static command => command.Words)) { Server = "the node" };
        try
        {
            foreach (var (command, reply) in batch.Zip(await request.SendAsync(connection, node.Timeout)))
                Count(command, reply);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException($"{error.Message}; the commands before {batch[0].Place} have run, "
                + $"and those up to {batch[^1].Place} may have");
        }
    }

    private void Count(FileCommand command, Reply reply)
    {
        _sent++;
        IReadOnlyList<Reply> results = command.Name == "EXEC" && !reply.IsError ? reply.Items : [reply];
        foreach (var error in results.Where(static result => result.IsError))
        {
            if (++_failed > MaxShownFailures)
                continue;
            var hint = command.Words.Select(static word => TypedCharacters.HintOnSpaces(word.AsMemory().Span))
                .FirstOrDefault(static text => text is not null);
            observer.OnWarning($"{name}, {command.Place}: {ReplicatedCommand.Describe(command.Words)} failed: {error}"
                + (command.IsTyped && hint is not null ? $"; {hint}" : ""));
        }
    }
}
