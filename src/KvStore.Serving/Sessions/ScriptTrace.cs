using KvStore.Protocol.Resp;

namespace KvStore.Serving.Sessions;

/// <summary>A command that a forwarded script has called.</summary>
/// <param name="Command">The place of the script, or of its EXEC, in the request.</param>
/// <param name="Step">The script's place in that transaction, from 1; 0 outside one.</param>
/// <param name="Database">The selected database.</param>
/// <param name="Arguments">The command and its arguments.</param>
internal readonly record struct TracedCall(int Command, int Step, int Database, RequestArguments Arguments);

/// <summary>Collects the calls of a forwarded request's scripts, for the monitors of the client's node.</summary>
internal sealed class ScriptTrace(CommandBatch request)
{
    /// <summary>Later calls are left out, so that a script's loop cannot fill the memory or the link.</summary>
    private const long MaxBytes = 16 * 1024 * 1024;

    /// <summary>The memory of an argument beside its bytes, roughly.</summary>
    private const int ArgumentBytes = 32;

    private readonly ArgumentList _arguments = new();
    private long _sizeBytes;
    private (int Command, int Step) _last;

    public List<TracedCall> Calls { get; } = [];

    private int Step => _last.Command == request.Next ? _last.Step : 0;

    /// <summary>Call it before each command of a transaction.</summary>
    public void NextStep() => _last = (request.Next, Step + 1);

    /// <summary>Drops the calls of the current command, which will run again.</summary>
    public void ForgetCommand()
    {
        Calls.RemoveAll(call => call.Command == request.Next - 1);
        _last = default;
    }

    public void Add(int database, RequestArguments arguments)
    {
        for (var i = 0; i < arguments.Count; i++)
            _sizeBytes += ArgumentBytes + arguments[i].Length;
        if (_sizeBytes > MaxBytes)
            return;
        var first = _arguments.Count;
        _arguments.Add(arguments);
        Calls.Add(new(request.Next - 1, Step, database, _arguments.Take(first, arguments.Count)));
    }
}
