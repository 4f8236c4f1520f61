using KvStore.Core.Flow;

namespace KvStore.Commands.Sessions;

/// <summary>
/// Work of a command that would keep the store for long: the connection does it on a thread of its own choice, and has
/// the command executed again. No other client waits for it.
/// </summary>
public interface IOutsideWork : IContinuation
{
    /// <summary>For how long the connection waits when it is done, before the command is executed again.</summary>
    TimeSpan Rest { get; }

    /// <summary>Does the work. Called once.</summary>
    void Run();

    Wait? IContinuation.NextChange(Signals signals) => null;
}
