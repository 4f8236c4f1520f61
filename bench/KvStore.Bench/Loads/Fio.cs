using System.Diagnostics;
using System.Text.Json;

namespace KvStore.Bench.Loads;

/// <summary>The disk's own rate of random 4 KiB reads, with O_DIRECT. Disposing it deletes the file.</summary>
internal sealed class Fio(string folder, long sizeBytes, int depth) : IDisposable
{
    public const string Program = "fio";

    private readonly string _path = Path.Combine(folder, "blocks");

    /// <summary>Writes the whole file: a hole would be read without the disk.</summary>
    public Task FillAsync() => RunAsync("--rw=write", "--bs=1m", "--iodepth=4", "--refill_buffers");

    public async Task<LoadResult> ReadAsync(TimeSpan time)
    {
        using var report = JsonDocument.Parse(await RunAsync(
            "--rw=randread", "--bs=4k", $"--iodepth={depth}", "--norandommap", "--randrepeat=0", "--time_based",
            $"--runtime={(long)time.TotalMilliseconds}ms"));
        var read = report.RootElement.GetProperty("jobs")[0].GetProperty("read");
        double At(string part) =>
            read.GetProperty("clat_ns").GetProperty("percentile").GetProperty(part).GetDouble() / 1e6;
        return new LoadResult(
            read.GetProperty("total_ios").GetInt64(),
            read.GetProperty("iops").GetDouble(),
            At("50.000000"),
            At("99.000000"),
            At("99.900000"));
    }

    public void Dispose() => File.Delete(_path);

    private async Task<string> RunAsync(params string[] arguments)
    {
        string[] all =
        [
            "--name=disk", $"--filename={_path}", $"--size={sizeBytes >> 20}m", "--direct=1", "--ioengine=libaio",
            "--output-format=json", .. arguments,
        ];
        using var process = Process.Start(
            new ProcessStartInfo(Program, all) { UseShellExecute = false, RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"fio has failed:\n{output}");
    }
}
