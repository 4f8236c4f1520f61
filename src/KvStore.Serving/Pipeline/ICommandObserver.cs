using KvStore.Commands.Execution;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Is told of every command that is executed, before and after. Calls are nested where one command executes others.
/// </summary>
public interface ICommandObserver
{
    /// <summary>A command is about to be executed.</summary>
    void OnExecuting(ref readonly CommandContext context);

    /// <summary>It has been, or it threw.</summary>
    void OnExecuted(ref readonly CommandContext context);

    /// <summary>The leader has run a command for a client of this node.</summary>
    void OnRelayed(ref readonly CommandContext context)
    {
    }
}
