using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Export.Follow;

/// <summary>A connection to the Redis or Valkey that follows. It writes only while it owns the checkpoint.</summary>
internal sealed class ExportTarget(SourceNode node, string owner, TargetAbilities abilities) : IDisposable
{
    public const string PasswordVariable = "KV_TARGET_PASSWORD";

    /// <summary>Lua unpacks at most 8,000 values for a command.</summary>
    public const int MaxMembersPerCommand = 1000;

    // ARGV has the owner, then each command's length and words. Unlike MULTI, a script stops at an error.
    private const string Script = $$"""
        redis.call('SELECT', 0)
        if redis.call('HGET', KEYS[1], '{{ExportCheckpoint.OwnerField}}') ~= ARGV[1] then return 0 end
        redis.call('HINCRBY', KEYS[1], '{{ExportCheckpoint.CommitsField}}', 1)
        local at, done = 2, 0
        while ARGV[at] do
          local last = at + tonumber(ARGV[at])
          local reply = redis.pcall(unpack(ARGV, at + 1, last))
          if type(reply) == 'table' and reply.err then return {done, reply.err} end
          at, done = last + 1, done + 1
        end
        return 1
        """;

    // ARGV has the expected owner, the new one and the source.
    private const string TakeScript = $$"""
        if (redis.call('HGET', KEYS[1], '{{ExportCheckpoint.OwnerField}}') or '') ~= ARGV[1] then return 0 end
        redis.call('HSET', KEYS[1], '{{ExportCheckpoint.OwnerField}}', ARGV[2])
        redis.call('HSETNX', KEYS[1], '{{ExportCheckpoint.SourceField}}', ARGV[3])
        return 1
        """;

    public SourceNode Node => node;

    public TargetAbilities Abilities => abilities;

    /// <summary>Connects, and refuses a server that cannot follow.</summary>
    public static async Task<ExportTarget> OpenAsync(Endpoint endpoint, TimeSpan timeout, string owner)
    {
        var node = await SourceNode.OpenAsync(endpoint, timeout, ServerRole.OfUrl("the target", PasswordVariable));
        try
        {
            return new(node, owner, await TargetAbilities.AskAsync(node));
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Opens another connection of the same owner.</summary>
    public Task<ExportTarget> OpenAnotherAsync(TimeSpan timeout) => OpenAsync(node.Endpoint, timeout, owner);

    /// <summary>Sends a command to database 0.</summary>
    public async Task<Reply> AskAsync(params KvValue[] words)
    {
        await node.SelectAsync(0);
        return await node.AskAsync(words);
    }

    public async Task<ExportCheckpoint?> ReadCheckpointAsync() =>
        ExportCheckpoint.Parse(await AskAsync("HGETALL", ExportCheckpoint.Key));

    /// <summary>Becomes the owner of the checkpoint, or creates it, unless another process was faster.</summary>
    public async Task<bool> TryTakeAsync(ExportCheckpoint? seen, IEnumerable<string> generations) => (await AskAsync(
        "EVAL", TakeScript, 1, ExportCheckpoint.Key, seen?.Owner ?? "", owner, string.Join(' ', generations)))
        .Integer == 1;

    /// <summary>Runs commands atomically, starting in database 0.</summary>
    /// <exception cref="OvertakenException">The checkpoint has another owner, so none has run.</exception>
    public async Task CommitAsync(IReadOnlyList<KvValue[]> commands)
    {
        List<KvValue> call = ["EVAL", Script, 1, ExportCheckpoint.Key, owner];
        foreach (var command in commands)
        {
            call.Add(command.Length);
            call.AddRange(command);
        }
        var reply = node.Check(await node.SendAsync([.. call]), "a batch of writes");
        if (reply.Items is [var done, var error])
        {
            var words = commands[(int)done.Integer];
            throw new FailedException(
                $"the target refused {words[0]} {ImportReport.Show(words[1].AsMemory().Span)}: {error}");
        }
        if (reply.Integer == 0)
            throw new OvertakenException();
    }

    /// <summary>Replaces all function libraries, which a script cannot do. False if a commit came between.</summary>
    public async Task<bool> TryRestoreLibrariesAsync(KvValue dump)
    {
        await AskAsync("WATCH", ExportCheckpoint.Key);
        if ($"{await AskAsync("HGET", ExportCheckpoint.Key, ExportCheckpoint.OwnerField)}" != owner)
            throw new OvertakenException();
        var replies = await node.AskAllAsync([["MULTI"], ["FUNCTION", "RESTORE", dump, "FLUSH"], ["EXEC"]]);
        return replies[^1].Items is [var result] && !node.Check(result, "a function library").IsError;
    }

    public void Dispose() => node.Dispose();
}

/// <summary>The checkpoint is gone, or another process has taken it.</summary>
internal sealed class OvertakenException() : Exception("another connection has changed the checkpoint");
