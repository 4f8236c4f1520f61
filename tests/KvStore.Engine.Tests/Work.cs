namespace KvStore.Engine.Tests;

internal sealed class Work(Action action) : IThreadPoolWorkItem
{
    public void Execute() => action();
}
