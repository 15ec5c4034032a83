// What Go needs and wine 8 lacks. As bcryptprimitives.dll, which every Go program loads at its
// start, it goes into the tests' own wine prefix. So the program under test stays unchanged.
#include <windows.h>

BOOLEAN NTAPI SystemFunction036(void *data, ULONG size);

// Go takes its random numbers from here.
__declspec(dllexport) BOOL ProcessPrng(void *data, SIZE_T size)
{
	return SystemFunction036(data, size);
}

static LONG (*set_information)(HANDLE, void *, void *, ULONG, int);

// os.RemoveAll tries a newer way to remove a file first. It falls back if that is "not
// supported", as old Windows says, but wine says "not implemented".
static LONG set_information_as_windows(HANDLE file, void *status, void *information, ULONG size, int class)
{
	const LONG not_implemented = 0xC0000002;
	const LONG not_supported = 0xC00000BB;
	LONG result = set_information(file, status, information, size, class);
	return result == not_implemented ? not_supported : result;
}

// Go looks the function up later, in ntdll's table of exports. That holds offsets of 32 bits,
// so this library must be linked to an address a little above ntdll's.
BOOL WINAPI DllMain(HINSTANCE self, DWORD reason, void *reserved)
{
	if (reason != DLL_PROCESS_ATTACH)
		return TRUE;
	char *ntdll = (char *)GetModuleHandleA("ntdll.dll");
	IMAGE_NT_HEADERS *headers = (void *)(ntdll + ((IMAGE_DOS_HEADER *)ntdll)->e_lfanew);
	IMAGE_EXPORT_DIRECTORY *exports = (void *)(ntdll + headers->OptionalHeader.DataDirectory[IMAGE_DIRECTORY_ENTRY_EXPORT].VirtualAddress);
	DWORD *offsets = (void *)(ntdll + exports->AddressOfFunctions);
	ULONG_PTR replacement = (char *)set_information_as_windows - ntdll;
	if (replacement > MAXDWORD)
		return FALSE;

	set_information = (void *)GetProcAddress((HMODULE)ntdll, "NtSetInformationFile");
	for (DWORD i = 0; i < exports->NumberOfFunctions; i++) {
		DWORD protection;
		if (ntdll + offsets[i] == (char *)set_information && VirtualProtect(&offsets[i], sizeof(DWORD), PAGE_READWRITE, &protection))
			offsets[i] = replacement;
	}
	return TRUE;
}
