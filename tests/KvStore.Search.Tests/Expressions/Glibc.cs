using System.Runtime.InteropServices;
using System.Text;

namespace KvStore.Search.Tests.Expressions;

/// <summary>The C library's time functions, called as RediSearch calls them.</summary>
internal static class Glibc
{
    // A struct tm, as an array of ints.
    private const int TmLength = 16;
    private const int TmYear = 5;
    private const int TmDayOfYear = 7;

    public static string? Print(long seconds, string format)
    {
        var (tm, text) = (new int[TmLength], new byte[1024]);
        var length = GmTime(in seconds, tm) == 0 ? 0 : StrFTime(text, text.Length, Terminated(format), tm);
        return length == 0 ? null : Encoding.Latin1.GetString(text, 0, (int)length);
    }

    /// <summary>
    /// The result is undefined for a day outside its year, where glibc reads beyond a table, and for a week outside
    /// the years 1 to 9999, which it may start on the wrong day.
    /// </summary>
    public static (double? Seconds, bool IsDefined) Parse(string text, string format)
    {
        var tm = new int[TmLength];
        if (StrPTime(Terminated(text), Terminated(format), tm) == 0)
            return (null, true);
        var year = 1900 + tm[TmYear];
        var isDefined = !format.AsSpan().ContainsAny("jUW")
            || (year is >= 1 and <= 9999 && (uint)tm[TmDayOfYear] < (DateTime.IsLeapYear(year) ? 366 : 365));
        return (TimeGm(tm), isDefined);
    }

    private static byte[] Terminated(string text) => Encoding.Latin1.GetBytes(text + '\0');

    [DllImport("libc", EntryPoint = "gmtime_r")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint GmTime(in long seconds, [Out] int[] tm);

    [DllImport("libc", EntryPoint = "timegm")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern long TimeGm([In, Out] int[] tm);

    [DllImport("libc", EntryPoint = "strftime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint StrFTime([Out] byte[] text, nint size, byte[] format, int[] tm);

    [DllImport("libc", EntryPoint = "strptime")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint StrPTime(byte[] text, byte[] format, [In, Out] int[] tm);
}
