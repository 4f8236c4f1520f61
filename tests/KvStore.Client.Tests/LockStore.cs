namespace KvStore.Client.Tests;

/// <summary>A model of one linearizable key, behind a network that a test controls.</summary>
internal sealed class LockStore
{
    private long _version;

    public string? Value { get; set; }

    /// <summary>Gets the execution of a command, and may delay or lose it or its reply.</summary>
    public Func<Func<KvValue>, Task<KvValue>> Network { get; set; } = static run => Task.FromResult(run());

    public Task<KvValue> SendAsync(KvValue[] command, CancellationToken cancellation) =>
        Network(() => Run([.. command.Select(static word => word.ToString())])).WaitAsync(cancellation);

    /// <summary>Runs the next command at once, and replies when the task completes.</summary>
    public void DelayNextReply(Task delivery)
    {
        var healthy = Network;
        Network = async run =>
        {
            Network = healthy;
            var reply = run();
            await delivery;
            return reply;
        };
    }

    private KvValue Run(string[] command) => command switch
    {
        ["GET", _] => Value,
        ["SET", _, var next, "NX", "VERSION"] => Swap(old: null, next) ? ++_version : default(KvValue),
        ["SET", _, var next, "IFEQ", var old, "VERSION"] => Swap(old, next) ? ++_version : default(KvValue),
        ["DELEX", _, "IFEQ", var old] => Swap(old, next: null) ? 1 : 0,
        _ => throw new NotSupportedException(command[0]),
    };

    private bool Swap(string? old, string? next)
    {
        if (Value != old)
            return false;
        Value = next;
        return true;
    }
}
