using KvStore.Client;

namespace KvStore.Backup;

/// <summary>The way from a <see cref="BackupRun"/> to the nodes. One call runs at a time.</summary>
/// <param name="time">The clock.</param>
/// <param name="patience">How long a backup retries after a failure, and how long it waits for a cut.</param>
public abstract class BackupCluster(TimeProvider time, TimeSpan patience)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The clock.</summary>
    protected TimeProvider Time => time;

    /// <summary>The parts that together have all keys now, by ascending range.</summary>
    public abstract Task<IReadOnlyList<RangePart>> ListPartsAsync();

    /// <summary>Sends a command, and returns its reply, which may be an error.</summary>
    /// <param name="group">Its commands go to one node until <see cref="ForgetNodes"/>. Null for any node.</param>
    /// <param name="command">The command.</param>
    /// <exception cref="BackupInterruptedException">The group's node is unavailable.</exception>
    public abstract Task<Reply> SendAsync(string? group, params string[] command);

    /// <summary>Waits.</summary>
    public abstract Task PauseAsync(TimeSpan pause);

    internal async Task<Reply> AskAsync(string? group, params string[] command) =>
        BackupRefusedException.ThrowIfError(await SendAsync(group, command));

    /// <summary>Whether the patience has run out since the first call with this variable.</summary>
    internal bool IsOverdue(ref long? since) => time.GetElapsedTime(since ??= time.GetTimestamp()) >= patience;

    /// <summary>Repeats an attempt. The patience counts from its first failure, because it may take long.</summary>
    internal async Task RetryAsync(Func<Task> attempt)
    {
        long? failedAt = null;
        while (true)
        {
            try
            {
                await attempt();
                return;
            }
            catch (Exception error)
                when (error is BackupInterruptedException or BackupRefusedException { IsTemporary: true })
            {
                if (IsOverdue(ref failedAt))
                    throw;
            }
            ForgetNodes();
            await PauseAsync(RetryInterval);
        }
    }

    /// <summary>Has the next command of each group choose its node again.</summary>
    protected abstract void ForgetNodes();
}
