using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline;

/// <summary>The limits on the current run of a script. Reused, because scripts run at a high rate.</summary>
internal sealed class ScriptScope
{
    private bool _isReadOnly;

    /// <summary>The connection that sent the script.</summary>
    public ClientSession Session { get; private set; } = null!;

    /// <summary>Commands that need memory run even when the limit is reached.</summary>
    public bool AllowsOom { get; private set; }

    /// <summary>The database in which it began.</summary>
    public int Database { get; private set; }

    /// <summary>The command that runs it.</summary>
    public RequestArguments Arguments { get; set; }

    /// <summary>Whether that command is FCALL or FCALL_RO.</summary>
    public bool IsFunction { get; set; }

    /// <summary>The keys that it may use while keys are on several groups; null until a call is checked.</summary>
    public SlotScope? Slots { get; set; }

    /// <summary>Whether <see cref="CrossingWatch"/> has chosen this run.</summary>
    public bool IsWatched { get; set; }

    /// <summary>Whether the script has called a write command.</summary>
    public bool HasWritten { get; set; }

    /// <summary>Whether <see cref="CrossingWatch"/> has noted the keys of its command.</summary>
    public bool HasCrossed { get; set; }

    /// <summary>Begins a run for the connection that sent the script.</summary>
    public void Begin(ClientSession client, bool isReadOnly, bool allowsOom)
    {
        (Session, Database, _isReadOnly, AllowsOom) = (client, client.Database, isReadOnly, allowsOom);
        HasWritten = HasCrossed = false;
        Slots = null;
    }

    /// <summary>Ends the run. A SELECT in the script does not outlast it.</summary>
    public void End() => (Session.Database, Arguments) = (Database, default);

    /// <summary>Why a read-only script may not call a command; null if it may.</summary>
    public string? RefusalAsReadOnly(CommandSpec spec) =>
        _isReadOnly && spec.MayWrite ? "ERR Write commands are not allowed from read-only scripts." : null;
}
