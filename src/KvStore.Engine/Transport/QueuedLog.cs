using KvStore.Engine.Dispatch;

namespace KvStore.Engine.Transport;

/// <summary>Logs from a worker thread, because an application's logger may block and a socket loop must not.</summary>
internal sealed class QueuedLog(ILoggingAdapter log, SerialQueue queue) : LoggingAdapterBase(log.Formatter)
{
    /// <summary>Further lines are dropped. Warnings are rate-limited, so only a stuck logger gets this far.</summary>
    private const int MaxLines = 1024;

    public override bool IsDebugEnabled => log.IsDebugEnabled;

    public override bool IsInfoEnabled => log.IsInfoEnabled;

    public override bool IsWarningEnabled => log.IsWarningEnabled;

    public override bool IsErrorEnabled => log.IsErrorEnabled;

    protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
    {
        if (queue.Count < MaxLines)
            queue.Post(() => Write(logLevel, message, cause));
    }

    private void Write(LogLevel level, object message, Exception? cause)
    {
        try
        {
            if (message is LogMessage template)
                log.Log(level, cause, template);
            else
                log.Log(level, cause, $"{message}");
        }
#pragma warning disable RCS1075 // A logger's failure has nowhere to be reported.
        catch (Exception)
#pragma warning restore RCS1075
        {
            // It must not end the process.
        }
    }
}
