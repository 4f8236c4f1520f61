using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Blocking;

/// <summary>A blocking command that has found nothing to take, on the node that will run it again.</summary>
/// <param name="command">The command.</param>
/// <param name="arguments">Its own copy of the arguments.</param>
/// <param name="keyPositions">The arguments that it waits on.</param>
/// <param name="type">The type that it waits for.</param>
/// <param name="timeoutMs">0 for no limit. The client's own node enforces it.</param>
internal sealed class Waiter(
    CommandShape command, RequestArguments arguments, int[] keyPositions, KeyType type, long timeoutMs) : IWaiter
{
    /// <summary>The most memory for one waiter, so that one command cannot take the room of all others.</summary>
    public const long MaxBytes = 8 * 1024 * 1024;

    /// <summary>What a waiter, or its place in the queue of one key, takes beside the arguments, roughly.</summary>
    private const int OverheadBytes = 256;

    public CommandShape Command => command;

    public RequestArguments Arguments => arguments;

    public int[] KeyPositions => keyPositions;

    public KeyType Type => type;

    public long TimeoutMs => timeoutMs;

    /// <summary>The format of its reply.</summary>
    public ReplyFormat Format { get; init; }

    /// <summary>The connection for which it runs.</summary>
    public ClientSession Session { get; set; } = null!;

    /// <summary>True if it may run only while this node is the leader.</summary>
    public bool NeedsLeader { get; set; }

    /// <summary>True if it runs only in the draft of a round.</summary>
    public bool IsInRounds { get; set; }

    /// <summary>Takes its reply, once it has left the queues.</summary>
    public Action<ReadOnlySpan<byte>> Answer { get; set; } = null!;

    /// <summary>Takes it out of the queues and has it admitted again, because it may not run here now.</summary>
    public Action Evict { get; set; } = null!;

    /// <summary>Its places in the queues of its keys.</summary>
    public List<(KeyQueue Queue, LinkedListNode<Waiter> Node)> Places { get; } = [];

    /// <summary>True for XREADGROUP, which fails when its stream is deleted.</summary>
    public bool NeedsKey => Type == KeyType.Stream && Command.MayWrite;

    public long Bytes
    {
        get
        {
            // When a pop runs again, the ready key replaces each of the others.
            var longestKey = 0;
            foreach (var position in KeyPositions)
                longestKey = Math.Max(longestKey, Arguments[position].Length);
            var bytes = OverheadBytes + ((long)KeyPositions.Length * (OverheadBytes + longestKey));
            for (var i = 0; i < Arguments.Count; i++)
                bytes += Arguments[i].Length;
            return bytes;
        }
    }

    /// <summary>The waiter of a running command; see <see cref="BlockingCommand.TryWait"/>.</summary>
    public static Waiter Of(
        ref readonly CommandContext context, KeyType type, KeyPositions keys, long timeoutMs, byte[][]? retry)
    {
        var arguments = new ArgumentList();
        if (retry is null)
            arguments.Add(context.Arguments);
        foreach (var argument in retry ?? [])
            arguments.Add(argument);
        var positions = new int[keys.Count(arguments.Count)];
        for (var i = 0; i < positions.Length; i++)
            positions[i] = keys.First + (i * keys.Step);
        return new(context.Spec, arguments.Take(0, arguments.Count), positions, type, timeoutMs)
        {
            Format = ReplyWriter.RelayFormatOf(context.Reply.Format),
        };
    }
}

/// <summary>The waiters of one key, in the order of their arrival.</summary>
/// <param name="name">The storage key.</param>
internal sealed class KeyQueue(byte[] name)
{
    public byte[] Name => name;

    public LinkedList<Waiter> Waiters { get; } = [];

    /// <summary>How many of them have <see cref="Waiter.NeedsKey"/>.</summary>
    public int NeedingKey { get; set; }

    /// <summary>How many of them have <see cref="Waiter.IsInRounds"/>.</summary>
    public int InRounds { get; set; }
}
