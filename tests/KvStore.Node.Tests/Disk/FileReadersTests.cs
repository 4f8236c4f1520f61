using KvStore.Core.Log;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

public sealed class FileReadersTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Reads_that_hang_hold_up_no_other()
    {
        const int count = 200, hungEvery = 70;
        var (badSector, reads) = (new TaskCompletionSource(), new List<TaskCompletionSource>());
        var readers = new FileReaders(CarryOut, TimeProvider.System);
        try
        {
            for (var i = 0; i < count; i++)
            {
                reads.Add(new(TaskCreationOptions.RunContinuationsAsynchronously));
                readers.Submit(new(File: null!, Offset: i, Memory<byte>.Empty, reads[i]));
            }

            await Task.WhenAll(reads.Where(static (_, i) => i % hungEvery != 0).Select(static read => read.Task))
                .WaitAsync(Patience);
            badSector.SetResult();
            await Task.WhenAll(reads.Select(static read => read.Task)).WaitAsync(Patience);
        }
        finally
        {
            badSector.TrySetResult();
            readers.Close();
        }

        void CarryOut(DiskRequest request)
        {
            var read = (ReadFile)request;
            if (read.Offset % hungEvery == 0)
                badSector.Task.Wait();
            ((TaskCompletionSource)read.State).SetResult();
        }
    }
}
