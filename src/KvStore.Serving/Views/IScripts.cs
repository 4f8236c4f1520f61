using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Views;

/// <summary>What a script says of itself in its first line, <c>#!lua flags=…</c>.</summary>
[Flags]
public enum ScriptFlags
{
    /// <summary>Nothing: it has no such line, and its commands are judged one by one.</summary>
    None = 0,

    /// <summary>It has such a line, and may write unless <see cref="NoWrites"/> stands there.</summary>
    Declared = 1,

    /// <summary><c>no-writes</c></summary>
    NoWrites = 2,

    /// <summary><c>allow-oom</c>: it may write while there is too little memory.</summary>
    AllowOom = 4,

    /// <summary><c>allow-stale</c>, of no effect here.</summary>
    AllowStale = 8,

    /// <summary><c>no-cluster</c>, of no effect while there is one shard.</summary>
    NoCluster = 16,

    /// <summary><c>allow-cross-slot-keys</c>, of no effect while there is one shard.</summary>
    AllowCrossSlotKeys = 32,
}

/// <summary>A compiled script.</summary>
public interface IScript
{
    /// <summary>The SHA-1 of its text, as 40 hexadecimal digits in lower case: its name.</summary>
    string Digest { get; }

    /// <summary>What it says of itself.</summary>
    ScriptFlags Flags { get; }

    /// <summary>Its source, for peers.</summary>
    ReadOnlyMemory<byte> Text { get; }

    /// <summary>Orders its loading among the flushes of the cluster; 0 until it is shared.</summary>
    long Stamp { get; set; }

    /// <summary>True after <see cref="IScripts.Keep"/>.</summary>
    bool IsKept { get; }
}

/// <summary>The store as a running script sees it.</summary>
public interface IScriptCaller
{
    /// <summary>2, or 3: how replies to <see cref="Execute"/> are written. Each run begins with 2.</summary>
    int RespVersion { get; set; }

    /// <summary>True when a command of this run may have written.</summary>
    bool HasWritten { get; }

    /// <summary>After how long a script must begin to call <see cref="ServeOthers"/>; 0 for never.</summary>
    long BusyAfterMs { get; }

    /// <summary>The memory that the node has for the script's own values.</summary>
    long RoomBytes { get; }

    /// <summary>Answers other clients, between two commands of the script. False if one has killed it.</summary>
    bool ServeOthers(long elapsedMs);

    /// <summary>Executes a command and returns the bytes of its reply, which are valid until the next call.</summary>
    ReadOnlySpan<byte> Execute(ArgumentList arguments);

    /// <summary>The script has failed with this error of a limit on scripts, so its writes must be undone.</summary>
    void ExceedLimit(string error);

    /// <summary>
    /// Whether the user may execute a command: the bytes of <c>1</c> or <c>0</c>, or of an error where there is none
    /// such; valid until the next call.
    /// </summary>
    ReadOnlySpan<byte> Ask(ArgumentList arguments);
}

/// <summary>One call of a script.</summary>
/// <param name="Arguments">Its keys and arguments, among those of the command that runs it.</param>
/// <param name="FirstKey">The position of the first key.</param>
/// <param name="KeyCount">How many are keys; the rest are arguments.</param>
/// <param name="Caller">What it may do.</param>
public readonly record struct ScriptCall(RequestArguments Arguments, int FirstKey, int KeyCount, IScriptCaller Caller);

/// <summary>
/// The scripts that this node has compiled. They are a cache: one that is not there is sent again by the client. Called
/// on the store's turn only.
/// </summary>
public interface IScripts
{
    /// <summary>How many there are: <c>number_of_cached_scripts</c>.</summary>
    int Count { get; }

    /// <summary>Bytes of their text: <c>used_memory_scripts_eval</c>.</summary>
    long TextBytes { get; }

    /// <summary>Bytes of the interpreter: <c>used_memory_vm_eval</c>, once <c>used_memory_lua</c>.</summary>
    long InterpreterBytes { get; }

    /// <summary>How many scripts have left the cache to make room.</summary>
    long Evicted => 0;

    /// <summary>All scripts, in no order. Not valid after the next change.</summary>
    IEnumerable<IScript> All { get; }

    /// <summary>The engine of libraries, which <see cref="Flush"/> leaves alone; null if there is none.</summary>
    IFunctionEngine? Functions => null;

    /// <summary>The script with a SHA-1, of 40 hexadecimal digits in any case; null when there is none.</summary>
    IScript? Find(ReadOnlySpan<byte> digest);

    /// <summary>
    /// Finds the script with a text or compiles it; null when it is wrong, and then the error line, with its code, says
    /// why.
    /// </summary>
    IScript? Load(ReadOnlySpan<byte> text, out string error);

    /// <summary>The flags of a text, without compiling it; none if its first line is malformed.</summary>
    ScriptFlags FlagsOf(ReadOnlySpan<byte> text);

    /// <summary>Marks a script as one of SCRIPT LOAD, which those of EVAL do not push out.</summary>
    void Keep(IScript script);

    /// <summary>Sends a script to the other nodes again, which may have evicted it.</summary>
    void Share(IScript script)
    {
    }

    /// <summary>A bounded wait until peers have the changes so far; null if the cache is not shared.</summary>
    IAnnouncement? AwaitPeers() => null;

    /// <summary>Like <see cref="AwaitPeers"/>, for every message that this turn sends to peers.</summary>
    IAnnouncement? AwaitRoundTrip() => null;

    /// <summary>Runs a script and answers what it returns, or the error that has ended it.</summary>
    void Run(IScript script, in ScriptCall call, ReplyWriter reply);

    /// <summary>Forgets all scripts.</summary>
    void Flush();
}
