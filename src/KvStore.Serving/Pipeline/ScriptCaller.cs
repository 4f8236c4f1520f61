using KvStore.Commands.Execution;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>Runs the commands that a script calls, for one script at a time.</summary>
internal sealed class ScriptCaller : IScriptCaller
{
    private readonly CommandExecutor _executor;
    private readonly Authorization _authorization;
    private readonly RunningTransaction _running;
    private readonly CommandTable _table;
    private readonly IUsers _users;
    private readonly LongScripts _longScripts;
    private readonly MemoryAccount _account;
    private readonly ReplyBuffer _output;
    private readonly ReplyWriter _reply;
    private readonly ScriptScope _scope = new();
    private bool _hasCalled;

    public ScriptCaller(
        CommandExecutor executor, Authorization authorization, RunningTransaction running, CommandTable table,
        IUsers users, RequestLimits limits, LongScripts longScripts, MemoryAccount account)
    {
        (_executor, _authorization, _running, _table, _users) = (executor, authorization, running, table, users);
        (_longScripts, _account) = (longScripts, account);
        _output = new ReplyBuffer(limits.MaxReplyBytes) { Claim = new ScriptReplyClaim(account) };
        _reply = new ReplyWriter(_output);
    }

    /// <inheritdoc/>
    public int RespVersion { get; set; }

    /// <inheritdoc/>
    public bool HasWritten => _scope.HasWritten;

    /// <inheritdoc/>
    public long BusyAfterMs => _longScripts.ThresholdMs;

    /// <summary>The other half is for its calls.</summary>
    public long RoomBytes => _account.RecentRoomBytes / 2;

    /// <inheritdoc/>
    public bool ServeOthers(long elapsedMs) => _longScripts.ServeOthers(_scope, elapsedMs);

    /// <summary>Begins a run of a script, and returns its limits.</summary>
    public ScriptScope Begin(ClientSession client, bool isReadOnly, bool allowsOom)
    {
        _scope.Begin(client, isReadOnly, allowsOom);
        (RespVersion, _hasCalled) = (2, false);
        return _scope;
    }

    /// <summary>Whether the script's last call has failed with this code, and so has counted that error.</summary>
    public bool HasCounted(ReadOnlySpan<byte> code) =>
        _hasCalled && _output.Written is [(byte)'-', .. var error] && error.StartsWith(code);

    /// <inheritdoc/>
    public ReadOnlySpan<byte> Execute(ArgumentList arguments)
    {
        var (spec, taken) = Begin(arguments);
        _hasCalled = true;
        if (_authorization.RefusalInScript(spec, taken, _scope) is { } refusal)
        {
            _reply.Error(refusal);
            _executor.CountRefusal(spec, _reply);
            return _output.Written;
        }
        _scope.HasWritten |= spec!.MayWrite;
        _executor.CallNested(spec, taken, _reply, _scope.Session);
        if (_scope.Session.Remote?.Trace is { } trace && !spec.Has(CommandFlags.Admin))
            trace.Add(_scope.Session.Database, taken);
        return _output.Written;
    }

    /// <inheritdoc/>
    public void ExceedLimit(string error) => _running.Exceed(error);

    /// <inheritdoc/>
    public ReadOnlySpan<byte> Ask(ArgumentList arguments)
    {
        var (spec, taken) = Begin(arguments);
        _hasCalled = false;
        var session = _scope.Session;
        if (spec is null || !spec.Accepts(taken.Count))
            _reply.Error("ERR Invalid command passed to redis.acl_check_cmd()");
        else
            _reply.Integer(_users.FindRefusal(spec, taken, session.User, session.Database) is null ? 1 : 0);
        return _output.Written;
    }

    private (CommandSpec? Spec, RequestArguments Arguments) Begin(ArgumentList arguments)
    {
        ArgumentNullException.ThrowIfNull(arguments);
        _output.Clear();
        _reply.Begin(RespVersion == 3 ? ReplyFormat.Resp3 : ReplyFormat.Resp2);
        var taken = arguments.Take(0, arguments.Count);
        var spec = _table.For(_scope.Session.User).Find(ref taken);
        return (spec is { Subcommands.Count: > 0 } && taken.Count > 1 ? spec.FindSubcommand(taken[1]) : spec, taken);
    }
}
