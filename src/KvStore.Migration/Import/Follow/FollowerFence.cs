using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Follow;

/// <summary>
/// Leaves one follower connected to the target. The checkpoint guards neither a snapshot's writes nor a pipeline, so
/// those of a stalled process, or of an earlier connection, could otherwise land in a newer copy.
/// </summary>
internal sealed class FollowerFence
{
    private const string Prefix = "kv-follow-";

    private readonly string _name = $"{Prefix}{Guid.NewGuid():N}";
    private bool _hasEntered;

    /// <summary>Closes the other followers' connections. Call it before reading the checkpoint.</summary>
    /// <exception cref="FailedException">Another process has entered since this one last did.</exception>
    public async Task EnterAsync(FollowTarget target)
    {
        // Named first, so that of two that start together, at least one sees the other.
        var replies = await target.AskAllAsync([["CLIENT", "SETNAME", _name], ["CLIENT", "LIST"]]);
        var names = replies[1].ToString().Split(' ')
            .Where(static field => field.StartsWith($"name={Prefix}", StringComparison.Ordinal))
            .Select(static field => field["name=".Length..]).ToList();
        if (_hasEntered && names.Exists(name => name != _name))
            throw new FailedException("another kv import has taken over this target");
        await target.AskAllAsync(names.Select(static name => (KvValue[])["CLIENT", "KILL", "NAME", name]));
        _hasEntered = true;
    }
}
